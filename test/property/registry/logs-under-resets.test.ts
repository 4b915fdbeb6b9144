/** The logs of the examples lose and repeat no confirmed record while their connections break. */
// @module-tag long

import * as fc from 'fast-check';
import { expect, it, vi } from 'vitest';

import { schedules } from '../../../src/testing/fast-check.ts';
import { startCluster } from '../../../src/testing/index.ts';
import type { Schedule } from '../../../src/testing/index.ts';
import { startReplicatedLog } from '../../support/example-logs/replicated-log.ts';
import { cases } from '../../support/runner/cases.ts';
import { size } from '../../support/runner/night.ts';
import { tellLogScenario } from './log-scenario.ts';

/** The second mix lets a reset meet a connection that another fault holds up. */
const mixes = [{ kinds: ['reset'] }, { kinds: ['reset', 'cut', 'pause', 'disturb'] }] as const;

const logs = ['log-1', 'log-2', 'log-3'];

/** Sends a record to one server after another, until one confirms it. */
async function writeRecord(id: string): Promise<void> {
  const init = { method: 'POST', headers: { 'idempotency-key': id }, body: id };
  for (let attempt = Number(id); ; attempt += 1) {
    const url = `http://${logs[attempt % logs.length]}/records`;
    const response = await fetch(url, init).catch(() => undefined);
    if (response?.status === 201) return;
  }
}

async function checkReplicatedLog(schedule: Schedule): Promise<void> {
  using cluster = await startCluster(schedule, (node) =>
    node.name === 'writer' ? undefined : startReplicatedLog(node),
  );
  const writes: Promise<void>[] = [];
  const timer = await cluster.call('writer', () =>
    setInterval(() => writes.push(writeRecord(`${writes.length}`)), 1_000),
  );
  await cluster.run(1_000);
  await cluster.play(schedule);
  await cluster.settle({ quietMs: 0 });
  await cluster.call('writer', () => clearInterval(timer));
  await cluster.until(Promise.all(writes), { what: 'the confirmation of each record' });
  const idsOf = (name: string) =>
    cluster.apps
      .get(name)
      ?.read(0)
      .map(({ id }) => Number(id)) ?? [];
  await cluster.until(() => logs.every((name) => idsOf(name).length >= writes.length));
  for (const name of logs)
    expect(idsOf(name).toSorted((a, b) => a - b)).toEqual([...writes.keys()]);
}

it.each(mixes)(
  'the replicated log has each record once on each server, after $kinds',
  async (mix) => {
    using _log = vi.spyOn(console, 'log').mockReturnValue();
    using _error = vi.spyOn(console, 'error').mockReturnValue();
    const drawn = schedules({ nodes: ['writer', ...logs], waitSecondsMax: 4, ...mix });
    await fc.assert(fc.property(drawn, checkReplicatedLog), {
      numRuns: cases(size({ ci: 8, night: 50 })),
    });
  },
);

it.each(mixes)(
  'the partitioned log has each confirmed record on three disks, after $kinds',
  async (mix) => {
    const drawn = schedules({ nodes: 4, waitSecondsMax: 4, ...mix });
    const property = fc.property(drawn, async (schedule) => {
      expect(await tellLogScenario(schedule, { count: 3 })).toBeGreaterThan(0);
    });
    await fc.assert(property, { numRuns: cases(size({ ci: 8, night: 50 })) });
  },
);
