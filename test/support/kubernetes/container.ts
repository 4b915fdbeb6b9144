/**
 * A container without a container engine: a process on a host of the test network, with its own host name, a user
 * without a name, and a read-only root that holds what the images of `packaging` hold.
 */

import { execFile } from 'node:child_process';
import {
  chmodSync,
  existsSync,
  mkdirSync,
  readFileSync,
  realpathSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { Child } from '../processes/child.ts';
import type { NamespaceHost } from '../machine/namespaces.ts';

const repository = fileURLToPath(new URL('../../..', import.meta.url));
const workFolder = '/opt/folkmoot';

export interface ContainerSpec {
  /** An empty folder for the root. */
  readonly folder: string;
  readonly host: NamespaceHost;
  readonly hostName: string;
  readonly userId: number;
  readonly command: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  /** Further files, by their path in the container. */
  readonly files: Readonly<Record<string, string>>;
  /** Paths of folders that it may write to. They outlast a restart. */
  readonly volumes: readonly string[];
}

/** The `ENTRYPOINT` of an image of the manifests. */
export function entryPointOf(image: string): readonly string[] {
  const dockerfile = image.startsWith('folkmoot:') ? 'Dockerfile' : 'kubernetes/Dockerfile';
  const text = readFileSync(join(repository, 'packaging', dockerfile), 'utf8');
  return JSON.parse(/^ENTRYPOINT (.*)$/m.exec(text)?.[1] ?? '') as string[];
}

export class Container {
  readonly #spec: ContainerSpec;
  readonly #root: string;
  #child: Child | undefined;

  constructor(spec: ContainerSpec) {
    this.#spec = spec;
    this.#root = join(spec.folder, 'root');
    const files = {
      '/opt/bin/node': '',
      '/opt/bin/folkmoot': `#!/bin/sh\nexec node ${workFolder}/dist/agent/main.js "$@"\n`,
      // This container has no process namespace, so it needs no init.
      '/opt/bin/folkmoot-under-tini': '#!/bin/sh\nexec folkmoot "$@"\n',
      [`${workFolder}/package.json`]: readFileSync(join(repository, 'package.json')),
      ...Object.fromEntries(
        ['', '/http', '/replication', '/store'].map((part) => [
          `${workFolder}/replicated-log${part}.mjs`,
          readFileSync(join(repository, `examples/replicated-log${part}.mjs`)),
        ]),
      ),
      '/etc/hosts': `127.0.0.1 localhost\n${spec.host.ip} ${spec.hostName}\n`,
      ...spec.files,
    };
    for (const [path, text] of Object.entries(files)) {
      mkdirSync(dirname(this.#root + path), { recursive: true });
      writeFileSync(this.#root + path, text, { mode: 0o755 });
    }
    writeFileSync(join(spec.folder, 'fstab'), this.#mounts().join('\n'));
  }

  /** The process of the latest start. */
  get child(): Child | undefined {
    return this.#child;
  }

  start(): Child {
    const { folder, host, hostName, command } = this.#spec;
    // The mounts are only made in the process's own mount namespace, and end with it.
    const enter = 'mount --all --fstab "$1" && hostname "$2" && shift 2 && exec chroot "$@"';
    const given = [join(folder, 'fstab'), hostName, this.#root, ...this.#asUser(command)];
    this.#child = new Child({
      prefix: host.prefix,
      command: 'unshare',
      args: ['--mount', '--uts', 'sh', '-c', enter, 'sh', ...given],
    });
    return this.#child;
  }

  /** Runs a command in it, as `kubectl exec` does, and returns its output. Rejects if the command fails. */
  async exec(...command: readonly string[]): Promise<string> {
    const target = `--target=${this.#child?.process.pid}`;
    const args = [target, '--mount', '--uts', '--net', '--root', '--wd', ...this.#asUser(command)];
    return (await promisify(execFile)('nsenter', args)).stdout;
  }

  #asUser(command: readonly string[]): readonly string[] {
    const { userId, env } = this.#spec;
    const user = [`--reuid=${userId}`, `--regid=${userId}`, '--clear-groups', '--no-new-privs'];
    const variables = Object.entries({ PATH: '/opt/bin:/usr/bin:/bin', HOME: '/', ...env }).map(
      ([name, value]) => `${name}=${value}`,
    );
    const withVariables = ['env', '-i', `--chdir=${workFolder}`, ...variables, ...command];
    return ['setpriv', ...user, '--pdeathsig=KILL', ...withVariables];
  }

  /** Makes the mount points, and returns the lines of an fstab. */
  #mounts(): readonly string[] {
    const bind = (source: string, path: string, mode: string): string => {
      if (!existsSync(this.#root + path)) mkdirSync(this.#root + path, { recursive: true });
      const [from, to] = [realpathSync(source), this.#root + path].map((text) =>
        text.replaceAll(' ', String.raw`\040`),
      );
      return `${from} ${to} none bind,${mode} 0 0`;
    };
    const system = ['/usr', '/bin', '/lib', '/lib64', '/dev', '/proc'].filter(existsSync);
    // Some builds of Node.js, such as that of conda-forge, load shared libraries from `../lib`.
    const nodeLibraries = [join(process.execPath, '../../lib')].filter(existsSync);
    const volumes = this.#spec.volumes.map((path, index) => {
      const source = join(this.#spec.folder, `volume-${index}`);
      mkdirSync(source);
      // As the kubelet makes an emptyDir: it belongs to root, and everybody may write.
      chmodSync(source, 0o777);
      return bind(source, path, 'rw');
    });
    return [
      bind(this.#root, '', 'ro'),
      ...system.map((path) => bind(path, path, 'ro')),
      bind(process.execPath, '/opt/bin/node', 'ro'),
      ...nodeLibraries.map((path) => bind(path, '/opt/lib', 'ro')),
      bind(join(repository, 'dist'), `${workFolder}/dist`, 'ro'),
      bind(join(repository, 'node_modules'), `${workFolder}/node_modules`, 'ro'),
      ...volumes,
      '',
    ];
  }
}
