/** What the log example has to survive on every registry, and what has to hold afterwards. */

import { expect } from 'vitest';

import type { LogRecord } from '../../../examples/distributed-log/record.ts';
import type { Acknowledged, LogCluster, LogProducer, LogServer } from './log-server.ts';
import { waitFor } from '../results/wait-for.ts';

/**
 * While a producer writes, two servers are killed, two are added, one comes back and one leaves. `also` is a
 * further fault, before the leave.
 */
export async function expectLogSurvives(
  cluster: LogCluster,
  {
    records,
    also,
  }: { readonly records: number; readonly also?: (producer: LogProducer) => Promise<void> },
): Promise<void> {
  const one = await cluster.start('log-1');
  const [two, three] = await Promise.all([
    cluster.start('log-2'),
    cluster.start('log-3'),
    cluster.start('log-4'),
    cluster.start('log-5'),
  ]);
  // Four writers make the records of one phase in a second.
  const producer = cluster.startProducer('producer', 4_000 / records);
  await producer.writes(records).catch((cause: unknown) => {
    throw new Error(`the log does not start\n${cluster.output}`, { cause });
  });

  // Two at once, in the middle of whatever they do.
  await Promise.all([one.child.kill(), two.child.kill()]);
  await producer.writes(records);

  // Two that were never there, and one that comes back with what it had.
  await Promise.all(['log-6', 'log-7', 'log-2'].map((name) => cluster.start(name)));
  await producer.writes(records);

  await also?.(producer);

  three.child.signal('SIGTERM');
  await Promise.all([three.child.ended, producer.writes(records)]);
  expect(three.child.process.exitCode).toBe(0);

  await producer.stop();
  expect({ code: producer.child.process.exitCode, text: producer.child.text() }).toMatchObject({
    code: 0,
  });
  const { acknowledged } = producer;
  const live = cluster.servers;
  expect(live.map(({ name }) => name).sort()).toEqual([
    'log-2',
    'log-4',
    'log-5',
    'log-6',
    'log-7',
  ]);
  await expectAllAgree(live, acknowledged);
  await expectOrdered(live, acknowledged);
}

/** Every server has all that was acknowledged, none of it twice, and the same as the others. */
export async function expectAllAgree(
  servers: readonly LogServer[],
  acknowledged: readonly Acknowledged[],
): Promise<void> {
  const wanted = acknowledged.map(keyOf);
  await waitFor(
    async () => {
      const seen = await Promise.all(servers.map((server) => server.records()));
      const [first] = seen;
      for (const [index, records] of seen.entries()) {
        const name = servers[index]?.name;
        const keys = records.map(keyOf);
        const has = new Set(keys);
        const missing = wanted.filter((key) => !has.has(key)).length;
        expect({ name, missing, doubled: keys.length - has.size }).toEqual({
          name,
          missing: 0,
          doubled: 0,
        });
        expect(sorted(records)).toEqual(sorted(first ?? []));
      }
      return true;
    },
    { describe: `${servers.length} servers have all ${wanted.length} records`, deadlineMs: 60_000 },
  );
}

/** Every log is the same everywhere, without a gap, and keeps the order of each producer. */
export async function expectOrdered(
  servers: readonly LogServer[],
  acknowledged: readonly Acknowledged[],
): Promise<void> {
  const [first, ...others] = servers;
  if (first === undefined) throw new Error('no server is there');
  const logs = new Map<string, readonly LogRecord[]>();
  for (const origin of Object.keys(await first.offsets())) {
    const log = await first.log(origin);
    logs.set(origin, log);
    expect(log.map(({ offset }) => offset)).toEqual(log.map((_, index) => index));
    for (const producer of new Set(log.map((record) => record.producer))) {
      const own = log.filter((record) => record.producer === producer);
      const sequences = own.map(({ sequence }) => sequence);
      expect(sequences).toEqual([...new Set(sequences)].sort((x, y) => x - y));
    }
    for (const other of others) expect(await other.log(origin)).toEqual(log);
  }
  // Where the producer was told that a record is, there it is.
  const misplaced = acknowledged.filter((record) => {
    const found = logs.get(record.origin)?.[record.offset];
    return found === undefined || keyOf(found) !== keyOf(record);
  });
  expect(misplaced).toEqual([]);
}

function keyOf({ producer, sequence }: Pick<LogRecord, 'producer' | 'sequence'>): string {
  return `${producer} ${sequence}`;
}

function sorted(records: readonly LogRecord[]): readonly string[] {
  return records
    .map(({ origin, offset, ...record }) => `${origin} ${offset} ${keyOf(record)}`)
    .sort();
}
