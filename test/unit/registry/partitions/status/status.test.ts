/** Tables of the reported status of a partition, and of whether server `a` may stop. */

import assert from 'node:assert/strict';
import { describe, it } from 'vitest';

import { statusOfInstances } from '../../../../../src/registry/partitions/status/status.ts';
import { instancesOf, Server, Time } from '../../../../support/partitions/partitions-fixture.ts';

const tooFew = 'too few other servers hold 1 of its partitions';
const waiting = 'the other copies of 1 of its partitions wait for a sync';
const moving = '1 of its partitions are still moving';
const outvoted = '1 of its partitions would lack a majority';
const unknown =
  'it does not answer, so its disk may have writes that no other server has: bring it back, or keep the disk';
const unreliable = [
  'suspect',
  'failed',
  'stale',
  'failed stale',
  'critical',
  'maintenance',
  'draining',
  'restarting',
  'forged',
  'count8',
];

describe('the status says whether server a can stop', () => {
  type Row = [copies: number, instances: string, reason: string, alsoStopping?: string];
  it.each<Row>([
    [2, 'a held, b held', ''],
    [2, 'a held, b surplus', ''],
    [2, 'a wanted, b wanted', ''],
    [2, 'a bad, b held', ''],
    [2, 'a stored draining, b held', ''],
    [3, 'a held, b held, c held', ''],
    [2, 'a held, b held, c held unsynced critical', ''],
    ...unreliable.map((trait): Row => [2, `a held, b held ${trait}`, tooFew]),
    ...['wanted', 'stored', 'bad'].map((trait): Row => [2, `a held, b ${trait}`, tooFew]),
    ...['held', 'surplus', 'stored', 'bad'].map((trait): Row => [1, `a ${trait}`, tooFew]),
    [2, 'a held, a held second', tooFew],
    [2, 'a held, b held, b wanted restarted', tooFew],
    [2, 'a held, b held copies3', tooFew],
    [3, 'a held, b held, b held second', tooFew],
    [2, 'a held unsynced, b held', waiting],
    [2, 'a held unsynced critical, b held', waiting],
    [2, 'a stored unsynced draining, b held', waiting],
    [3, 'a held, b held unsynced, c held', waiting],
    [2, 'a held, b held unsynced, c held unsynced', waiting],
    [2, 'a held, b held unsynced', ''],
    [2, 'a held stored, b held', 'it has not finished syncing 1 of its stored partitions'],
    [1, 'a surplus, b held', moving],
    [1, 'a surplus critical, b held', moving],
    ...['held failed', 'held suspect', 'held stale', 'failed', 'stored draining failed'].map(
      (traits): Row => [2, `a ${traits}, b held, c held`, unknown],
    ),
    [1, 'a stored draining, b held', ''],
    [2, 'a held onDisk, b held onDisk, c witness', ''],
    [2, 'a held onDisk, b held onDisk', outvoted],
    [2, 'a held onDisk, b held onDisk, c witness failed', outvoted],
    [2, 'a held onDisk, b held onDisk, c witness', outvoted, 'c'],
    [2, 'a witness, b held onDisk, c held onDisk', ''],
    [2, 'a witness, b held onDisk, c held onDisk failed', outvoted],
    [2, 'a stored draining onDisk, b held onDisk', ''],
    [2, 'a held, b held, c', '', 'c'],
    [2, 'a held, b held, c', tooFew, 'b'],
    [3, 'a held, b held, c held', tooFew, 'b'],
    [2, 'a held, b surplus, c held', moving, 'b'],
  ])('with %i copies and %s: %j', (copies, text, reason, also) => {
    const status = statusOfInstances(instancesOf(text, copies), false, also ? [also] : []);
    const [a] = status?.servers ?? [];
    assert.deepEqual([a?.node, a?.canStop, a?.reason], ['a', reason === '', reason]);
  });

  it('and says no while the registry is frozen', () => {
    const server = new Server(new Time(), 'reader', { count: 1, copies: 2 });
    server.see(instancesOf('a held, b held', 2));
    const reasons = [true, false].map((isFrozen) => {
      server.freeze(isFrozen);
      return server.partitions.status()?.servers[0]?.reason;
    });
    assert.deepEqual(reasons, ['the registry is frozen', '']);
  });
});

it('the status gives the state of each server, and counts surplus partitions as held', () => {
  const text = 'd held failed, a held, b surplus draining, c stored restarting';
  const { servers = [] } = statusOfInstances(instancesOf(text, 2), false) ?? {};
  assert.equal(
    servers.map(({ state, holds }) => `${state} ${holds}`).join(),
    'serving 1,draining 1,restarting 0,failed 1',
  );
});

it('the status believes an instance, and not the outdated copy that a mirror has made of it', () => {
  const [a, b, before] = instancesOf('a held, b wanted, b held restarted', 2);
  const copy = {
    ...before!,
    node: 'm',
    id: 'mirror-m/b/log',
    meta: { ...before?.meta, 'mirrored-from': 'b' },
  };
  assert.equal(statusOfInstances([a!, b!, copy], false)?.servers[0]?.canStop, false);
});

it('the status does not count a claim that another instance has copied', () => {
  const [a, b] = instancesOf('a held, b', 2);
  assert.equal(
    statusOfInstances([a!, { ...b!, meta: a!.meta }], false)?.servers[0]?.canStop,
    false,
  );
});

describe('a partition with two copies', () => {
  // prettier-ignore
  it.each([
    ['a held, b held', 'ab', '', ''],
    ['a held, b held, c held failed copies3', 'ab', '', ''],
    ['a held', 'a', 'under-replicated', 'a server is away, or there are too few'],
    ['a held, a held second', 'a', 'under-replicated', 'a server is away, or there are too few'],
    ['a held, b held failed', 'a', 'under-replicated', 'b has failed'],
    ['a held, b held critical', 'a', 'under-replicated', 'b is critical'],
    ['a held, b held maintenance', 'a', 'under-replicated', 'b is in maintenance'],
    ['a held unsynced, b held', 'ab', 'under-replicated', 'copies wait for a sync from a'],
    ['a held unsynced hanging, b held', 'ab', 'under-replicated stuck', 'sync hangs on a'],
    ['a held unsynced failing, b held', 'ab', 'under-replicated stuck', 'sync fails with EPIPE on a'],
    ['a held, b bad wanted', 'a', 'under-replicated stuck', 'the copy is bad (EIO) on b'],
    ['a held, b held, c declined', 'ab', 'stuck', 'acquire fails with ENOSPC on c, which gives way'],
    ['a held, b wanted', 'a', 'under-replicated moving', 'b acquires it'],
    ['a held, b surplus', 'ab', 'moving', 'b hands it over'],
    ['a held, b held, c stored', 'ab', 'moving', 'c has it on disk'],
    ['a stored', '', 'no-holder moving', 'a has it on disk'],
    ['a wanted, b held failed', '', 'no-holder', 'no running server has a copy; a waits for it; b has failed; bring back the disk of b, or accept the loss with folkmoot partitions -give-up=log'],
  ])('%s', (text, holders, conditions, reason) => {
    const { partitions: [report] = [], counts = {} } = statusOfInstances(instancesOf(text, 2), false) ?? {};
    const counted = Object.entries(counts).flatMap(([name, count]) => (count === 1 ? name : []));
    assert.deepEqual(
      [report?.holders.join(''), report?.conditions.join(' '), counted.join(' '), report?.reason],
      [holders, conditions, conditions, reason],
    );
  });
});

it.each([
  [3, 'a held onDisk, b held onDisk critical, c held onDisk failed', 'no-holder'],
  [3, 'a held onDisk, b held onDisk maintenance, c held onDisk critical', 'no-holder'],
  [2, 'a held onDisk, b held onDisk failed, c witness', 'no-holder'],
  [3, 'a held onDisk, b held onDisk, c held onDisk critical', 'under-replicated'],
  [3, 'a held, b held critical, c held critical', 'under-replicated'],
  // The group has shrunk to one disk, or an operator has given the others up.
  [3, 'a held onDisk', 'under-replicated'],
  [3, 'a held onDisk, b held onDisk failed, c held onDisk failed', 'under-replicated'],
])('a partition needs a quorum on disks: %i copies, %s', (copies, text, condition) => {
  const [report] = statusOfInstances(instancesOf(text, copies), false)!.partitions;
  assert.deepEqual(report?.conditions, [condition]);
});

it.each([
  'a held count8 unsigned, b held',
  'a held count8, b held, c held copies3',
  'a count8, b held',
  'a held count8 failed, b held',
  'a held forged, b held',
])('the stray claim of server a does not outvote the service: %s', (text) => {
  const status = statusOfInstances(instancesOf(text, 1), false);
  assert.deepEqual([status?.count, status?.ignored.map(({ node }) => node)], [1, ['a']]);
});

describe('beside a copy that waits for the disk of x', () => {
  const waiter = 'b stored wanted missingX';
  const reportOf = (holders: string) =>
    statusOfInstances(instancesOf(`${holders}, ${waiter}`, 3), false)!.partitions[0]!;

  it('a lone holder does not make the wait look like a move', () => {
    const { conditions, awaited, reason } = reportOf('a held, c wanted');
    assert.deepEqual([conditions, awaited], [['under-replicated'], ['x']]);
    assert.match(reason, /c waits for it; bring back the disk of x, or .* -give-up=log$/);
  });

  it('nor does it if no disk is missing', () => {
    const [report] = statusOfInstances(
      instancesOf('a held, b stored wanted blocked', 3),
      false,
    )!.partitions;
    assert.deepEqual(report?.conditions, ['under-replicated']);
    assert.match(report.reason, /bring back a disk with a current copy, or .* -give-up=log$/);
  });

  it('nor do most of the holders, if they wait themselves', () => {
    assert.deepEqual(reportOf('a held missingX, c held').awaited, ['x']);
  });

  it('most of the holders do', () => {
    const { conditions, awaited } = reportOf('a held, c held');
    assert.deepEqual([conditions, awaited], [['under-replicated', 'moving'], []]);
  });
});
