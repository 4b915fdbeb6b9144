/** One server of the partitioned log: a network namespace, a disk, and one process after the other. */

import assert from 'node:assert/strict';
import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { Pool } from 'undici';

import { Child } from '../../support/processes/child.ts';
import type { NamespaceHost } from '../../support/machine/namespaces.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import type { Disk } from './disk.ts';

const program = fileURLToPath(
  new URL('../../support/example-logs/log-host-process.mjs', import.meta.url),
);
const patience = { deadlineMs: 120_000 };

export interface ServerOptions {
  readonly name: string;
  readonly host: NamespaceHost;
  readonly disk: Disk;
  readonly folder: string;
  readonly env: Readonly<Record<string, string>>;
}

export class Server implements AsyncDisposable {
  readonly name: string;
  readonly host: NamespaceHost;
  readonly disk: Disk;
  readonly #env: Readonly<Record<string, string>>;
  readonly #socket: string;
  readonly #pool: Pool;
  #child: Child | undefined;

  constructor({ name, host, disk, folder, env }: ServerOptions) {
    this.name = name;
    this.host = host;
    this.disk = disk;
    this.#socket = join(folder, `${name}.socket`);
    this.#pool = new Pool('http://log', { socketPath: this.#socket, pipelining: 0 });
    const { data: DATA, slowMark: SLOW_DISK } = this.disk;
    this.#env = { ...env, NAME: name, PORT: '80', SOCKET: this.#socket, DATA, SLOW_DISK };
  }

  get isRunning(): boolean {
    return this.#child?.hasEnded === false;
  }

  /** The last lines of the latest process. */
  get output(): string {
    return this.#child?.text(-15) ?? '';
  }

  /** Starts a process, unless one runs. Waits for one that is stopping. */
  async start(): Promise<void> {
    if (this.#child?.process.killed) await this.ended();
    if (this.isRunning) return;
    // A process may end by itself only if it cannot reach etcd at its start.
    if (this.#child?.process.killed === false)
      assert.match(this.#child.text(), /ERR_BACKEND_CONNECTION/);
    rmSync(this.#socket, { force: true });
    const { prefix } = this.host;
    this.#child = new Child({ command: process.execPath, args: [program], env: this.#env, prefix });
    await waitFor(() => existsSync(this.#socket) || !this.isRunning, patience);
  }

  /** Begins a graceful stop. A second signal would cut it short. */
  stop(): void {
    if (this.#child?.process.killed === false) this.#child.signal('SIGTERM');
  }

  async ended(): Promise<void> {
    await waitFor(() => !this.isRunning, { ...patience, describe: `${this.name} ends` });
  }

  async crash(): Promise<void> {
    await this.#child?.kill();
    this.disk.tear();
  }

  /** Rejects unless the server answers with success. */
  async ask<Answer>(method: 'GET' | 'POST', path: string, body?: string): Promise<Answer> {
    const response = await this.#pool.request({ method, path, body: body ?? null });
    const text = await response.body.text();
    assert.ok(response.statusCode < 300, `${this.name} answers ${path} with ${text}`);
    return JSON.parse(text) as Answer;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#child?.kill();
    await this.#pool.destroy();
    await this.disk[Symbol.asyncDispose]();
  }
}
