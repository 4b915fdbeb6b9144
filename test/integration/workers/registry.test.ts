/** The registrar in a real worker thread, where it can detect a blocked main thread. */

import { afterEach, beforeAll, describe, expect, it, vi } from 'vitest';

import { catalogueDefaults } from '../../../src/catalogue/settings.ts';
import type { CheckSpec } from '../../../src/checks/check-spec.ts';
import { MainBeat } from '../../../src/checks/main-beat.ts';
import type { CheckRun, CheckRunResult } from '../../../src/checks/registrar-protocol.ts';
import type { OwnerDelta } from '../../../src/model/messages/catalogue-message.ts';
import { decodeServiceRecord } from '../../../src/wire/service-record.ts';
import type { Runtime } from '../../../src/workers/runtime.ts';
import { blockFor } from '../../support/faults/busy.ts';
import { builtWorkerHost } from '../support/built.ts';
import { runtimeOptions } from '../../support/nodes/runtime-options.ts';
import { RuntimeRecorder } from '../../support/nodes/runtime-recorder.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { recordOf } from '../../support/fakes/service-record.ts';

/** Remembers the statuses of the checks of the own service `api`, in the order in which they are told. */
class ServicesRecorder extends RuntimeRecorder {
  readonly statuses: string[] = [];
  readonly runs: CheckRun[] = [];

  catalogue(deltas: readonly OwnerDelta[]): void {
    for (const { entries } of deltas) {
      for (const { body } of entries) {
        const record = body === null ? undefined : decodeServiceRecord('api', body);
        if (record !== undefined) this.statuses.push(record.checks.map((c) => c.status).join(' '));
      }
    }
  }

  runCheck(run: CheckRun): Promise<CheckRunResult> {
    this.runs.push(run);
    return Promise.resolve({ run: run.run, status: 'warning', output: 'so so' });
  }
}

const checkOf = (probe: CheckSpec['probe']): CheckSpec => ({
  name: probe.kind,
  probe,
  intervalMs: 200,
  timeoutMs: 200,
  jitter: 0,
  rise: 1,
  fall: 1,
  initialStatus: 'passing',
  deregisterCriticalAfterMs: undefined,
});

const { checks: _none, ...record } = recordOf('api', { port: 8_080 });

describe('the registrar in a worker thread', () => {
  let host: Awaited<ReturnType<typeof builtWorkerHost>>;
  const running: Runtime[] = [];

  beforeAll(async () => {
    host = await builtWorkerHost();
  });

  afterEach(async () => {
    await Promise.all(running.splice(0).map((runtime) => runtime.close()));
  });

  async function start(): Promise<{ runtime: Runtime; recorder: ServicesRecorder }> {
    const recorder = new ServicesRecorder();
    const runtime = await host.startWorker(runtimeOptions({ name: 'a' }), recorder);
    running.push(runtime);
    await runtime.openCatalogue({ limits: catalogueDefaults, epoch: 1_700_000_000_000 });
    return { runtime, recorder };
  }

  it('detects a blocked main thread through shared memory, and turns its check critical', async () => {
    const { runtime, recorder } = await start();
    const beat = new MainBeat();
    try {
      const watched = { beat: beat.buffer, beatIntervalMs: beat.intervalMs };
      expect(await runtime.registrar({ kind: 'watch-main', ...watched })).toMatchObject({
        ok: true,
      });
      const checks = [checkOf({ kind: 'event-loop', warningMs: 500, criticalMs: 1_000 })];
      const registration = { record, checks };
      expect(await runtime.registrar({ kind: 'register', registration })).toMatchObject({
        ok: true,
      });
      expect(recorder.statuses).toEqual(['passing']);
      blockFor(2_000);
      await waitFor(() => recorder.statuses.includes('critical'));
      await waitFor(() => recorder.statuses.at(-1) === 'passing');
    } finally {
      beat.stop();
    }
  });

  it('runs check functions on the main thread, and receives their results', async () => {
    const { runtime, recorder } = await start();
    const registration = { record, checks: [checkOf({ kind: 'function' })] };
    expect(await runtime.registrar({ kind: 'register', registration })).toMatchObject({ ok: true });
    await waitFor(() => recorder.statuses.at(-1) === 'warning');
    expect(recorder.runs[0]).toMatchObject({ id: 'api', check: 'function' });
    expect(await runtime.registrar({ kind: 'outputs', id: 'api' })).toMatchObject({
      ok: true,
      outputs: [{ name: 'function', status: 'warning', output: 'so so' }],
    });
  });

  it('lets its thread end while checks hang', async () => {
    const { runtime } = await start();
    const script = checkOf({ kind: 'script', command: ['sleep', '600'] });
    const checks = [{ ...script, timeoutMs: 600_000 }, checkOf({ kind: 'function' })];
    expect(await runtime.registrar({ kind: 'register', registration: { record, checks } })).toEqual(
      { ok: true, outputs: [] },
    );
    // The thread must end by itself, because the timeout that would terminate it never comes.
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    await runtime.close().finally(() => vi.useRealTimers());
  });
});
