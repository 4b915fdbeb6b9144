/** Servers with and without groups do not run together, and a stop of all servers changes from one design to the other. */

import { describe, expect, it } from 'vitest';

import { play } from '../scenario.ts';
import { all, site } from '../site.ts';

const withGroups = { stored: [] };
const always = { startEmpty: 'always' } as const;
const inMemory = { stored: false } as const;

it.for([
  ['groups', 'a held', withGroups, true],
  ['groups', 'a held suspect', withGroups, false],
  ['groups', 'a held onDisk', withGroups, false],
  ['groups', 'a held, b held onDisk', withGroups, false],
  ['groups', 'a held, b held, c held onDisk', withGroups, true],
  ['groups', 'a held, b held onDisk, c held onDisk', withGroups, false],
  ['always', 'a held onDisk', always, true],
  ['always', 'a held onDisk draining', always, true],
  ['always', 'a held', always, false],
  ['memory', 'a held onDisk', inMemory, true],
  ['memory', 'a held', inMemory, false],
] as const)('own with %s beside %s', async ([, before, own, isRefused]) => {
  const error = await play([{ before, own, ms: 0 }]).then(
    () => undefined,
    (reason: unknown) => reason,
  );
  const message = expect.stringMatching(/startEmpty: 'always' on a, .*stop all servers/);
  const refusal = expect.objectContaining({ code: 'ERR_STATE', message });
  expect(error).toEqual(isRefused ? refusal : undefined);
});

it('a server that meets the other design later logs that once, founds no cluster, and names the step', async () => {
  const { server } = await play([{ own: withGroups, see: 'a held, b held', ms: 20_000 }]);
  expect(server.warnings).toEqual([
    'instances disagree about startEmpty',
    expect.stringContaining('stop all servers'),
  ]);
  expect([server.claim?.cluster, server.partitions.giveUp()]).toEqual([undefined, []]);
});

it.each([
  [withGroups, 'a held, b held', 'starting'],
  [always, 'a held onDisk, b held onDisk', 'starting'],
  [always, 'a held onDisk, b held', 'ready'],
] as const)('with %j, a server that meets %s later is %s', async (own, see, status) => {
  const { server } = await play([{ own }, { see }]);
  expect(server.readiness).toBe(status);
});

it('a server that most others differ from is ready again when they have gone', async () => {
  const { server } = await play([{ own: always }, { see: 'a onDisk, b onDisk' }, { see: '' }]);
  expect(server.readiness).toBe('ready');
});

describe('startEmpty: always on disks', () => {
  it.each([
    [undefined, 'always'],
    ['always', undefined],
  ] as const)(
    'cannot change from %s to %s in a rolling deploy, which leaves the disk as it was',
    async (from, to) => {
      const { start, crash, write, reads, fleet, disk } = site();
      fleet.startEmpty = from;
      await start('abc');
      write('a');
      await crash('c', 1_000);
      const { text } = disk('c');
      fleet.startEmpty = to;
      await expect(fleet.start(disk('c'), 10)).rejects.toThrow('stop all servers');
      await crash('c', 1_000);
      expect([disk('c').text, reads('a')]).toEqual([text, 'right right']);
    },
  );

  it('can be added and dropped again and again with a stop of all servers, which keeps the records', async () => {
    const { start, crash, write, reads, fleet } = site();
    for (const startEmpty of ['always', undefined, 'always', undefined] as const) {
      fleet.startEmpty = startEmpty;
      await start('abcd', 10_000);
      write('a');
      expect(reads('b')).toBe('right right');
      await crash('abcd', 1_000);
    }
    expect(fleet.clusters.size).toBe(2);
  });

  it('can be dropped on disks whose notes name the cluster that they have left', async () => {
    const { start, crash, write, reads, fleet } = site();
    await start('abc');
    write('a');
    await crash('abc');
    for (const disk of fleet.disks)
      disk.text = disk.text!.replace('"cluster":', '"left":').replaceAll('"whole"', '"lost"');
    await start('abc', 10_000);
    expect([fleet.clusters.size, reads('a')]).toEqual([2, 'right right']);
  });

  it.each([
    ['a', []],
    ['ab', all],
  ])(
    'loses no record if it is taken back when only %s has started with it',
    async (names, waiting) => {
      const { start, crash, write, reads, fleet, at, run } = site();
      await start('abc');
      write('a');
      await crash('abc');
      fleet.startEmpty = 'always';
      await start(names);
      await crash(names);
      fleet.startEmpty = undefined;
      await start('abc', 20_000);
      expect(at('c').giveUp()).toEqual(waiting);
      await run(10_000);
      expect([reads('a'), fleet.holdersOf(0).length]).toEqual(['right right', 3]);
    },
  );
});
