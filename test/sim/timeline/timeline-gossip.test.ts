/** A timeline shows what servers tell each other through Folkmoot: events, queries, tags and services. */

import { describe, expect, it } from 'vitest';

import { createRegistry } from '../../../src/registry/index.ts';
import { startCluster } from '../../../src/testing/index.ts';
import { ignore, rowsOf, timelineOf } from '../../support/simulation/timeline-of.ts';

describe('gossip on a timeline', () => {
  it('tells whom a user event has reached, and when it arrives late or again', async () => {
    const printed = await timelineOf(async () => {
      const cluster = await startCluster({ nodes: 4 }, ignore);
      cluster.crash('n4');
      cluster.faults.pause('n3', 1_500);
      await cluster.call('n1', (_, node) => node.emit('sold', 'item-1'));
      await cluster.run(3_000);
      cluster.crash('n2');
      cluster.restart('n2');
      await cluster.run(3_000);
    });
    expect(printed).toMatch(
      /n1 {2}-> all event sold item-1 {2}=> reached n2 at 0\.\d+, n3 at 2\.000; never reached n4/,
    );
    expect(printed).toContain('n3  <- n1 event sold item-1  => sent at 0.500, arrives only now');
    expect(printed).toContain('n2  <- n1 event sold item-1  => sent at 0.500, arrives again');
  });

  it('follows an event that was emitted before its server had joined', async () => {
    const printed = await timelineOf(async () => {
      const cluster = await startCluster({ nodes: 3, join: false }, ignore);
      await cluster.call('n3', (_, node) => node.join(['n1']));
      for (const name of ['a', 'b', 'c']) await cluster.call('n1', (_, node) => node.emit(name));
      await cluster.call('n2', (_, node) => node.emit('early'));
      await cluster.call('n2', (_, node) => node.join(['n1']));
      await cluster.run(5_000);
    });
    expect(printed).toMatch(/n2 {2}-> all event early {2}=> reached n. at [\d.]+, n. at/);
  });

  it('follows the events of a burst, which have to wait at their sender', async () => {
    const test = async (): Promise<void> => {
      const cluster = await startCluster({ nodes: 2 }, ignore);
      await cluster.call('n1', (_, node) =>
        Promise.all(Array.from({ length: 300 }, (__, at) => node.emit('item', String(at)))),
      );
      await cluster.run(60_000);
    };
    const printed = await timelineOf(test, { only: /item/ });
    expect(printed.match(/n1 {2}-> all event item \d+ {2}=> reached n2/g)).toHaveLength(300);
    expect(printed).not.toContain('arrives again');
  });

  it('does not take an event that is emitted twice for one that arrives twice', async () => {
    const printed = await timelineOf(async () => {
      const cluster = await startCluster({ nodes: 2 }, ignore);
      for (const name of ['n1', 'n1', 'n2']) {
        await cluster.call(name, (_, node) => node.emit('reload'));
        await cluster.run(2_000);
      }
    });
    expect(rowsOf(printed).map((row) => row.replace(/ at [\d.]+/, ''))).toEqual([
      'n1  -> all event reload  => reached n2',
      'n1  -> all event reload  => reached n2',
      'n2  -> all event reload  => reached n1',
      '== the run ends',
    ]);
  });

  it('tells that two equal events of one moment count as one', async () => {
    const printed = await timelineOf(async () => {
      const cluster = await startCluster({ nodes: 3 }, (node) => {
        if (node.name !== 'n3') setTimeout(() => void node.emit('add', '1'), 1_000);
      });
      await cluster.run(5_000);
    });
    expect(printed).toContain('event add 1  => taken for the equal event of n1 at 1.000');
  });

  it('tells for each member how far a query has come', async () => {
    const printed = await timelineOf(async () => {
      const cluster = await startCluster({ nodes: 4 }, (node) => {
        if (node.name !== 'n1') node.answer('load', () => `${node.name} is idle`);
      });
      cluster.faults.partition(['n3'], ['n1'], { isOneWay: true });
      cluster.faults.isolate(['n4']);
      await cluster.call('n1', (_, node) => node.query('load', 'cpu', { timeoutMs: 900 }).summary);
    });
    const query = rowsOf(printed).find((row) => row.includes('query'));
    expect(query?.split(/ {2}=> |; /)).toEqual([
      'n1  -> all query load cpu',
      'n1 got it, but did not respond',
      expect.stringMatching(/^n2 responded "n2 is idle" at 0\.\d+$/),
      'n3 responded "n3 is idle", which had not arrived by the end',
      'n4 never got it',
      'ended after 900 ms',
    ]);
  });

  it('does not take a late query for a later one with the same content', async () => {
    const printed = await timelineOf(async () => {
      const cluster = await startCluster({ nodes: 2 }, (node) => {
        let count = 0;
        if (node.name === 'n2') node.answer('next', () => `${(count += 1)}`);
      });
      const ask = () =>
        cluster.call(
          'n1',
          (_, node) => void node.query('next', '', { nodes: ['n2'], timeoutMs: 900 }),
        );
      cluster.faults.link(['n1'], ['n2'], { delay: { kind: 'uniform', minMs: 300, maxMs: 300 } });
      await ask();
      await cluster.run(100);
      await ask();
      await cluster.run(2_000);
    });
    const queries = rowsOf(printed).filter((row) => row.includes('query next'));
    expect(queries).toEqual([
      expect.stringContaining('n2 responded "1" at'),
      expect.stringContaining('n2 responded "2" at'),
    ]);
  });

  it('does not say that a query never arrived if a later one has the same content', async () => {
    const printed = await timelineOf(async () => {
      const cluster = await startCluster({ nodes: 2 }, ignore);
      cluster.faults.pause('n2', 300);
      await cluster.call('n1', (_, node) => {
        for (const timeoutMs of [900, 900]) node.query('load', '', { nodes: ['n2'], timeoutMs });
      });
      await cluster.run(2_000);
    });
    expect(printed).toContain('n2 got it');
    expect(printed).not.toContain('never got it');
  });

  it('has the changes of tags and of services, but not the opening of a registry', async () => {
    const printed = await timelineOf(async () => {
      const cluster = await startCluster({ nodes: 2 }, async (node) => {
        const registry = await createRegistry(node);
        return registry.register('db', { port: 5432 });
      });
      await cluster.run(1_000);
      await cluster.call('n1', (_, node) => node.setTags({ role: 'leader' }));
      await cluster.run(1_000);
      await cluster.call('n2', (db) => db.update({ meta: { shard: 'b' } }));
      await cluster.run(2_000);
      await cluster.call('n2', (db) => db.deregister());
      await cluster.run(1_000);
    });
    expect(rowsOf(printed).map((row) => row.replace(/ at [\d.]+/, ''))).toEqual([
      'n1  sets its tags: role=leader',
      'n2  member-update n1, tags: role=leader',
      'n2  registry: db on n2: passing, meta {"shard":"b"}  [also n1]',
      'n2  registry: db on n2: removed  [also n1]',
      '== the run ends',
    ]);
    expect(printed).toContain('instances that a registry learned of as it opened (4)');
  });

  it('names the partitions that an instance holds', async () => {
    const printed = await timelineOf(async () => {
      const cluster = await startCluster({ nodes: 1 }, async (node) => {
        const registry = await createRegistry(node);
        await registry.register('db', { port: 5432 });
        await registry
          .partitions('db', { count: 3 })
          .own({ acquire: ignore, sync: false, release: ignore });
      });
      await cluster.run(30_000);
    });
    expect(printed).toContain('registry: db on n1: passing, holds partitions 0,1,2\n');
  });
});
