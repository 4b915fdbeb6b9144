/** Runs the examples of the simulator's reference pages, and checks that the pages show the same code. */
// @module-tag long

import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import * as fc from 'fast-check';
import { describe, expect, it, test } from 'vitest';
import type { FolkmootNode } from '../../../src/index.ts';
import { createRegistry } from '../../../src/registry/index.ts';
import { schedules } from '../../../src/testing/fast-check.ts';
import { createSimulation, runScenario, startCluster } from '../../../src/testing/index.ts';
import type { Scenario } from '../../../src/testing/index.ts';
import { seedOr } from '../../support/runner/seed.ts';

fc.configureGlobal({ seed: seedOr(7), numRuns: 25 });

/** The present server with the lowest name is the leader. A suspected server still counts as present. */
class Election {
  leader: string | undefined;

  constructor(node: FolkmootNode) {
    const elect = (): void => {
      const gone = new Set(['failed', 'left']);
      const there = [...node.members.values()].filter(({ status }) => !gone.has(status));
      [this.leader] = there.map(({ name }) => name).toSorted();
    };
    elect();
    node.member$.subscribe(elect);
  }
}

test('there is one leader after any sequence of faults', () =>
  fc.assert(
    fc.property(schedules({ nodes: 5 }), async (schedule) => {
      const cluster = await startCluster(schedule, (node) => new Election(node));
      await cluster.play(schedule);
      await cluster.settle();
      const leaders = new Set([...cluster.apps.values()].map(({ leader }) => leader));
      expect(leaders.size).toBe(1);
    }),
  ));

describe('the guide to the simulator', () => {
  it('shows a cluster that runs code of the user', async () => {
    const cluster = await startCluster({ nodes: ['web-1', 'web-2', 'web-3'], seed: 7 }, (node) => {
      const seen: string[] = [];
      node.member$.subscribe(({ kind, members }) => seen.push(`${kind} ${members[0]?.name}`));
      return seen;
    });
    cluster.faults.isolate(['web-1']);
    await cluster.run(60_000);
    expect(cluster.apps.get('web-2')).toContain('member-failed web-1');
    await cluster.settle();
  });

  it('shows a call that times out during a network cut', async () => {
    const cluster = await startCluster({ nodes: 3 }, async (node) => {
      const registry = await createRegistry(node);
      const server = createServer((_request, response) => response.end(node.name));
      await registry.serve('web', server.listen(80));
    });
    const ask = () => fetch('http://n2/', { signal: AbortSignal.timeout(1_000) });
    expect((await cluster.call('n1', ask)).status).toBe(200);
    cluster.faults.isolate(['n2']);
    await expect(cluster.call('n1', ask)).rejects.toThrow('timeout');
  });

  it('shows nodes with tags, events and a clock that is wrong', () => {
    const sim = createSimulation({ seed: 7, profile: 'local' });
    sim.start({ id: 'seed' });
    sim.start({ id: 'db-1', tags: { role: 'db' }, via: ['seed'], clockOffsetMs: -3_600_000 });
    const events: string[] = [];
    sim.node('seed').onEvent(({ kind, name }) => events.push(`${kind} ${name}`));
    sim.runUntilConverged();

    sim.setTags('db-1', { role: 'db', primary: 'yes' });
    sim.runUntilConverged();
    sim.faults.partition(['seed'], ['db-1']);
    sim.runUntil(() => sim.node('seed').statusOf('db-1') === 'failed');
    expect(events.slice(-2)).toEqual(['member-suspect db-1', 'member-failed db-1']);
  });

  it('shows services', () => {
    const sim = createSimulation({ seed: 5, nodes: 5, registry: true });
    sim.runUntilConverged();
    sim.register('n2', { 'log-1': 'port 5000' });
    sim.runUntilCataloguesConverged({ withinMs: 5_000 });
    expect(sim.node('n4').catalogue?.stats().services).toBe(1);
  });

  it('shows a scenario that is the same twice', () => {
    const scenario: Scenario = {
      title: 'a pause is not a failure',
      operations: [
        { kind: 'start-many', count: 8 },
        { kind: 'expect', that: { kind: 'converged' }, withinMs: 10_000 },
        { kind: 'network', conditions: { lossRate: 0.05 } },
        { kind: 'mark' },
        { kind: 'pause', node: 'n5', forMs: 3_000 },
        { kind: 'run', forMs: 60_000 },
        { kind: 'expect', that: { kind: 'no-event', event: 'member-failed' } },
      ],
    };
    const { traceHash } = runScenario(scenario, { seed: 11 }); // The same at every run.
    expect(runScenario(scenario, { seed: 11 }).traceHash).toBe(traceHash);
  });

  it('shows nothing that is not tested here', () => {
    const read = (path: string): string => readFileSync(new URL(path, import.meta.url), 'utf8');
    const tests = read('guide.test.ts').replaceAll(/^ +/gm, '');
    const examples = ['SIMULATOR', 'SIMULATOR-PROTOCOL'].flatMap((page) => [
      ...read(`../../../docs/reference/${page}.md`).matchAll(/```ts\n(.*?)```/gs),
    ]);
    expect(examples).toHaveLength(6);
    for (const [, example = ''] of examples) {
      expect(tests).toContain(example.replaceAll(/^ +/gm, ''));
    }
  });
});
