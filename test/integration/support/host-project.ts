/** A folder with a user's programs, which import the built package by its name. */

import { spawnSync } from 'node:child_process';
import { mkdirSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';

import { temporaryFolder } from '../../support/machine/temporary-folder.ts';

export const repository = resolve(import.meta.dirname, '../../..');

export class HostProject implements Disposable {
  readonly #temporary = temporaryFolder();
  readonly folder = realpathSync(this.#temporary.path);

  constructor(files: Readonly<Record<string, string>>, links: readonly string[] = ['folkmoot']) {
    mkdirSync(this.path('node_modules'));
    for (const name of links) {
      const target = name === 'folkmoot' ? repository : join(repository, 'node_modules', name);
      const link = this.path(`node_modules/${name}`);
      mkdirSync(dirname(link), { recursive: true });
      symlinkSync(target, link);
    }
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(dirname(this.path(name)), { recursive: true });
      writeFileSync(this.path(name), text);
    }
  }

  path(name: string): string {
    return join(this.folder, name);
  }

  /** Runs Node.js, and returns all that it has written. Throws if it fails. */
  node(args: readonly string[], env: NodeJS.ProcessEnv = {}): string {
    return this.#run(process.execPath, args, { PATH: process.env['PATH'], NO_COLOR: '1', ...env });
  }

  /** Installs the packed archive, and other packages from the registry. */
  install(packages: readonly string[]): void {
    // The variables of the npm that runs the tests would point at this repository.
    const own = Object.entries(process.env).filter(
      ([name]) => !/^npm_(?:package|lifecycle|config_local)/.test(name),
    );
    const env = {
      NODE_EXTRA_CA_CERTS: process.env['FOLKMOOT_TEST_CA_CERTS'],
      ...Object.fromEntries(own),
    };
    const flags = ['--ignore-scripts', '--loglevel=error'];
    const [archive] = /\S+\.tgz/.exec(this.#run('npm', ['pack', ...flags, repository], env)) ?? [];
    this.#run(
      'npm',
      ['install', ...flags, '--no-audit', '--prefer-offline', `./${archive}`, ...packages],
      env,
    );
  }

  [Symbol.dispose](): void {
    this.#temporary[Symbol.dispose]();
  }

  #run(command: string, args: readonly string[], env: NodeJS.ProcessEnv): string {
    const how = { cwd: this.folder, env, encoding: 'utf8', timeout: 300_000 } as const;
    const { status, stdout, stderr } = spawnSync(command, args, how);
    if (status !== 0) throw new Error(`${args.join(' ')} has failed:\n${stdout}${stderr}`);
    return stdout + stderr;
  }
}
