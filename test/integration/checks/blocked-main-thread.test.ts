// @module-tag long

import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { describe, expect, it } from 'vitest';
import { MainBeat } from '../../../src/checks/main-beat.ts';
import type { CheckRun } from '../../../src/checks/registrar-protocol.ts';
import type { CheckStatus } from '../../../src/model/services/service.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { blockFor } from '../../support/faults/busy.ts';

interface Said {
  readonly name: string;
  readonly status: CheckStatus;
  readonly at: bigint;
  /** How often the TCP check had connected then. */
  readonly connections: number;
}

interface FromThread {
  readonly kind: 'run' | 'said';
  readonly run: CheckRun;
  readonly said: readonly Said[];
  readonly connections: number;
}

/** Runs a registrar in a thread of its own, beside this one, which answers its function checks. */
class Thread {
  readonly beat = new MainBeat();
  readonly asked: CheckRun[] = [];
  readonly said: Said[] = [];
  readonly #worker: Worker;
  #answer: ((answer: FromThread) => void) | undefined;

  constructor() {
    this.#worker = new Worker(new URL('registrar-thread.mjs', import.meta.url), {
      workerData: { beat: this.beat.buffer, beatIntervalMs: this.beat.intervalMs },
    });
    this.#worker.on('message', (message: FromThread) => {
      if (message.kind === 'said') {
        this.said.push(...message.said);
        this.#answer?.(message);
        return;
      }
      this.asked.push(message.run);
      const result = { run: message.run.run, status: 'passing', output: '' };
      this.#worker.postMessage({ kind: 'result', result });
    });
  }

  /** Takes over what was said; resolves with the number of connections. */
  async look(): Promise<number> {
    const answer = new Promise<FromThread>((resolve) => (this.#answer = resolve));
    this.#worker.postMessage({ kind: 'said' });
    return (await answer).connections;
  }

  last(name: string): CheckStatus | undefined {
    return this.said.findLast((one) => one.name === name)?.status;
  }

  async allPass(): Promise<void> {
    const names = ['loop', 'function', 'tcp'];
    await waitFor(
      async () => {
        await this.look();
        return names.every((name) => this.last(name) === 'passing');
      },
      { describe: 'all checks pass', everyMs: 20 },
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.beat.stop();
    this.#worker.postMessage({ kind: 'close' });
    await once(this.#worker, 'exit');
  }
}

describe('a main thread that is blocked', () => {
  it('turns its event loop check critical while it is, delays no other check, and recovers', async () => {
    await using thread = new Thread();
    await thread.allPass();
    const connectionsBefore = await thread.look();
    thread.said.length = 0;
    thread.asked.length = 0;
    const begunAt = process.hrtime.bigint();
    blockFor(2000);
    const endedAt = process.hrtime.bigint();
    const connections = await thread.look();
    const during = thread.said.filter(({ at }) => at < endedAt);
    const firstOf = (name: string): Said | undefined =>
      during.find((one) => one.name === name && one.status === 'critical');
    const critical = firstOf('loop');
    expect(critical).toBeDefined();
    // From 600 ms of delay on, seen twice.
    const afterMs = Number((critical?.at ?? begunAt) - begunAt) / 1e6;
    expect(afterMs).toBeGreaterThan(600);
    expect(firstOf('function')).toBeDefined();
    expect(firstOf('tcp')).toBeUndefined();
    // 20 runs at best.
    expect(connections - connectionsBefore).toBeGreaterThanOrEqual(10);
    // It was asked once, however long it did not answer.
    expect(thread.asked.length).toBeLessThanOrEqual(2);
    await thread.allPass();
  });

  it('is reported as late even if no check ran while it was blocked', async () => {
    const beat = new MainBeat(20);
    const cells = new BigInt64Array(beat.buffer);
    blockFor(300);
    const worst = await waitFor(() => Number(Atomics.load(cells, 1)) / 1e6, {
      describe: 'the beat tells of the delay',
      everyMs: 5,
    });
    beat.stop();
    expect(worst).toBeGreaterThan(270);
  });
});
