/** The simulator can skip the encoding of packets. The result must be the same as with encoded packets. */
// @module-tag long

import { describe, expect, it } from 'vitest';
import { createSimulation } from '../../../../src/testing/index.ts';
import type { Simulation, SimulationOptions } from '../../../../src/testing/index.ts';

/** Has something of everything: joins, loss, doubles, a crash, tags, a leave, a partition. */
function simulate(options: SimulationOptions): Simulation {
  const sim = createSimulation({ nodes: 34, checks: 'sampled', ...options });
  sim.runUntilConverged();
  sim.faults.network({ lossRate: 0.2, duplicateRate: 0.1, reorderRate: 0.1 });
  sim.crash('n20');
  sim.setTags('n7', { role: 'web' });
  sim.command('n3', {
    kind: 'user-event',
    name: 'deploy',
    payload: Uint8Array.of(1),
    coalesce: false,
  });
  sim.run(5_000);
  sim.faults.partition(['n1', 'n2', 'n33'], [...sim.nodes.keys()].slice(3, 30));
  sim.run(4_000);
  sim.faults.heal();
  sim.leave('n5');
  sim.run(5_000);
  sim.checkAll();
  return sim;
}

describe('packets that are handed over without their bytes', () => {
  it.each([1, 2])(
    'give the same trace and traffic as encoded packets (seed %i)',
    { timeout: 60_000 },
    (seed) => {
      const asBytes = simulate({ seed, bytes: true });
      const shared = simulate({ seed, bytes: false });
      expect(shared.traceHash()).toBe(asBytes.traceHash());
      expect(shared.traffic).toEqual(asBytes.traffic);
    },
  );

  it('are encoded for a node with another label, which drops them', () => {
    const hashes = [true, false].map((bytes) => {
      const sim = createSimulation({ seed: 1, nodes: 5, checks: 'none', bytes });
      sim.runUntilConverged();
      // It takes over the address of a member, so packets for that one reach it.
      sim.crash('n3');
      sim.start({ id: 'stranger', label: 'another', ip: '10.0.0.3' });
      sim.setTags('n2', { role: 'web' });
      sim.run(20_000);
      expect(sim.node('stranger').members.size).toBe(1);
      return sim.traceHash();
    });
    expect(hashes[1]).toBe(hashes[0]);
  });

  it('are not used where everything is checked, unless asked for', () => {
    const hash = (options: SimulationOptions): string => {
      const sim = createSimulation({ seed: 4, nodes: 8, ...options });
      sim.run(5_000);
      return sim.traceHash();
    };
    expect(hash({ bytes: false, checks: 'none' })).toBe(hash({}));
  });
});
