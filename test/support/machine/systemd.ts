/** A machine that a real systemd runs, in namespaces and a cgroup of its own. It has the files of `packaging`. */

import { execFile, spawnSync } from 'node:child_process';
import {
  accessSync,
  constants,
  existsSync,
  lstatSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmdirSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { Child } from '../processes/child.ts';
import { findProgram } from './programs.ts';
import { makeFolder, removeFolder } from './temporary-folder.ts';
import { waitFor } from '../results/wait-for.ts';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const bootScript = fileURLToPath(new URL('systemd-boot.sh', import.meta.url));
const namespaces = ['--mount', '--pid', '--net', '--uts', '--ipc', '--cgroup'];
const environment = { PATH: '/usr/local/bin:/usr/bin:/usr/sbin' };

/** The folder of this process's cgroup, if it may make cgroups there. */
function ownCgroup(): string | undefined {
  try {
    const hierarchy = /^\S+ (\S+) cgroup2 /m.exec(readFileSync('/proc/mounts', 'utf8'))?.[1];
    const path = /^0::(.*)$/m.exec(readFileSync('/proc/self/cgroup', 'utf8'))?.[1];
    if (hierarchy === undefined || path === undefined) return undefined;
    accessSync(join(hierarchy, path), constants.W_OK);
    return join(hierarchy, path);
  } catch {
    return undefined;
  }
}

const parentCgroup = ownCgroup();

/** Whether this is root, with cgroup2 and namespaces, and `/usr` alone holds systemd and all that it needs. */
export const canBootSystemd =
  parentCgroup !== undefined &&
  existsSync('/usr/lib/systemd/systemd') &&
  lstatSync('/lib').isSymbolicLink() &&
  findProgram('ip') !== undefined &&
  spawnSync('unshare', [...namespaces, '--fork', '--mount-proc', 'true']).status === 0;

export class SystemdMachine implements AsyncDisposable {
  /** Its address, which exists only in its own network. */
  readonly ip = '10.0.0.5';
  readonly #folder = makeFolder();
  readonly #cgroup = mkdtempSync(join(parentCgroup as string, 'folkmoot-'));
  readonly #unshare: Child;
  #pid = '';

  /** Begins the boot. Wait for {@link booted}. */
  constructor() {
    const boot = ['sh', bootScript, this.#folder, dirname(dirname(process.execPath)), root];
    this.#unshare = new Child({
      prefix: ['sh', '-c', 'echo $$ > "$0/cgroup.procs" && exec "$@"', this.#cgroup],
      command: 'unshare',
      args: [...namespaces, '--fork', '--kill-child', ...boot],
    });
  }

  async booted(): Promise<void> {
    await waitFor(
      async () => {
        if (this.#unshare.hasEnded) throw new Error(this.#unshare.text());
        // systemd moves itself there. Before that, a command would still find the files of the real machine.
        const pids = readFileSync(join(this.#cgroup, 'init.scope', 'cgroup.procs'), 'utf8');
        this.#pid = pids.split('\n').find((pid) => this.#isInit(pid)) ?? '';
        return this.run('systemctl is-active systemd-journald');
      },
      { describe: 'systemd has booted', deadlineMs: 60_000 },
    );
  }

  /** Put before a command of the real machine, to run it in this machine's network. */
  get inNetwork(): readonly string[] {
    return ['nsenter', `--target=${this.#pid}`, '--net'];
  }

  /** Runs a shell command as its root, and resolves to the output. Rejects if the command fails. */
  async run(command: string, ...args: readonly string[]): Promise<string> {
    const inside = [`--target=${this.#pid}`, ...namespaces, 'sh', '-c', command, 'sh', ...args];
    const { stdout } = await promisify(execFile)('nsenter', inside, { env: environment });
    return stdout.trim();
  }

  async write(path: string, text: string): Promise<void> {
    await this.run('umask 022 && mkdir -p "${1%/*}" && printf %s "$2" > "$1"', path, text);
  }

  /** Its own `/proc/sys` is read-only. The settings below `net` belong to a network, so no other machine changes. */
  async setNetworkSysctl(name: string, value: string): Promise<void> {
    const write = ['sh', '-c', 'echo "$1" > "/proc/sys/net/$0"', name, value];
    await promisify(execFile)('nsenter', [...this.inNetwork.slice(1), ...write]);
  }

  /** The end of the first process ends all others, and with them the mounts and the network. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#unshare.kill();
    await waitFor(() => removeCgroup(this.#cgroup), { deadlineMs: 60_000 });
    await removeFolder(this.#folder);
  }

  #isInit(pid: string): boolean {
    return pid !== '' && /^NSpid:.*\t1$/m.test(readFileSync(`/proc/${pid}/status`, 'utf8'));
  }
}

/** Throws while a process is still in it. */
function removeCgroup(path: string): true {
  for (const entry of readdirSync(path, { withFileTypes: true })) {
    if (entry.isDirectory()) removeCgroup(join(path, entry.name));
  }
  rmdirSync(path);
  return true;
}
