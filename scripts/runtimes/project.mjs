/** A user's project with the built package in it, whose programs one runtime runs. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  closeSync,
  cpSync,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { root } from '../run.mjs';

const deadlineMs = 60_000;
const pollMs = 50;

export class Project {
  /** Below the repository, whose `node_modules` supplies the package's dependencies. */
  #folder = mkdtempSync(join(root, '.cache', 'project-'));
  #command;
  #programs = [];

  /** Runs `trial` with a new project, and then ends its programs and removes it. */
  static async use(command, trial) {
    const project = new Project(command);
    try {
      return await trial(project);
    } finally {
      await Promise.all(project.#programs.map((program) => program.kill()));
      rmSync(project.#folder, { recursive: true });
    }
  }

  constructor(command) {
    this.#command = command;
    cpSync(join(root, 'packaging', 'consumer'), this.#folder, { recursive: true });
    this.write('package.json', '{ "private": true, "type": "module" }\n');
    for (const name of ['dist', 'package.json']) {
      cpSync(join(root, name), join(this.#folder, 'node_modules', 'folkmoot', name), {
        recursive: true,
        filter: (path) => !/\.(?:map|ts)$/.test(path),
      });
    }
  }

  get isWindows() {
    return this.#command.at(-1).endsWith('.exe');
  }

  write(file, text) {
    writeFileSync(join(this.#folder, file), text);
  }

  read(file) {
    return readFileSync(join(this.#folder, file), { encoding: 'utf8', flag: 'a+' });
  }

  /** Starts a script. Its output goes to a file, because Node.js under Wine cannot write to a pipe of Linux. */
  start(...args) {
    const file = `output-${this.#programs.length}`;
    const output = openSync(join(this.#folder, file), 'a');
    const [command, ...flags] = this.#command;
    const env = { ...process.env, NO_COLOR: '1' };
    const stdio = ['ignore', output, output];
    const child = spawn(command, [...flags, ...args.map(String)], {
      cwd: this.#folder,
      env,
      stdio,
    });
    closeSync(output);
    const program = new Program(child, () => this.read(file));
    this.#programs.push(program);
    return program;
  }

  async version() {
    this.write(
      'version.mjs',
      'const { bun, deno, node } = process.versions; console.log(bun ?? deno ?? node);',
    );
    return (await this.start('version.mjs').succeeds()).trim();
  }
}

export class Program {
  #child;
  #ended;

  constructor(child, output) {
    this.#child = child;
    this.#ended = once(child, 'exit');
    this.output = output;
  }

  get hasEnded() {
    return this.#child.exitCode !== null || this.#child.signalCode !== null;
  }

  /** Resolves to the first truthy result of `condition`. Rejects if the program ends first. */
  async until(what, condition) {
    for (const endMs = performance.now() + deadlineMs; ; await sleep(pollMs)) {
      const { hasEnded } = this;
      const result = await condition();
      if (result) return result;
      if (hasEnded || performance.now() > endMs) {
        throw new Error(`expected ${what}, but the output was:\n${this.output().slice(-1_500)}`);
      }
    }
  }

  says(pattern) {
    return this.until(pattern, () => pattern.exec(this.output()));
  }

  /** Resolves to the output once the program has ended with exit code 0. */
  async succeeds() {
    await this.until('exit code 0', () => this.#child.exitCode === 0);
    return this.output();
  }

  kill() {
    this.#child.kill('SIGKILL');
    return this.#ended;
  }
}
