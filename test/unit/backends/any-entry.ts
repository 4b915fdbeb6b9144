/** Any entry that a registry may write to a server. */

import * as fc from 'fast-check';

import type { Entry } from '../../../src/backends/backend.ts';

const status = fc.constantFrom('passing' as const, 'warning' as const, 'critical' as const);
const text = fc.string({ unit: 'binary', maxLength: 40 });
const name = fc.string({ unit: 'binary', minLength: 1, maxLength: 40 });

const check = fc.record(
  { name, status, kind: fc.constantFrom('ttl', 'http'), id: name, title: name, notes: name },
  { requiredKeys: ['name', 'status', 'kind'], noNullPrototype: true },
);

/** Consul lets a service have 64 pairs of metadata, of which the layout needs some. */
const meta = fc.array(
  fc.tuple(
    fc.oneof(name, fc.nat().map(String), fc.constantFrom('folkmoot-node', 'consul-x', '__proto__')),
    text,
  ),
  { maxLength: 100, size: 'max' },
);

const state = fc.oneof(
  fc.constant({ mode: 'serving' as const }),
  fc.constant({ mode: 'draining' as const }),
  fc.record({
    mode: fc.constant('maintenance' as const),
    maintenanceReason: fc.oneof(text, fc.constantFrom('draining', 'a\nfolkmoot:{}')),
  }),
  fc.record({ mode: fc.constant('maintenance' as const), nodeMaintenanceReason: text }),
);

const later = fc.record(
  {
    taggedAddresses: fc
      .array(fc.tuple(name, fc.record({ address: text, port: fc.nat(65_535) })), { minLength: 1 })
      .map((pairs) => new Map(pairs)),
    warningWeight: fc.constantFrom(0, 3),
    enableTagOverride: fc.constant(true),
    restartGraceMs: fc.constant(5_000),
    nodeHealth: fc.constantFrom('warning' as const, 'critical' as const),
  },
  { requiredKeys: [] },
);

const record = fc.record({
  service: fc.constantFrom('log', 'Shop.node_exporter'),
  id: name,
  address: fc.constant('10.0.0.1'),
  port: fc.nat(65_535),
  tags: fc.array(text, { maxLength: 4 }),
  meta: meta.map((pairs) => new Map(pairs)),
  weight: fc.constantFrom(0, 1, 7, 65_535),
  zone: text,
  checks: fc.uniqueArray(check, { selector: (one) => one.name }),
});

export const entry: fc.Arbitrary<Entry> = fc
  .tuple(name, record, state, later, text)
  .map(([node, first, second, third, output]) => ({
    node,
    record: { ...first, ...second, ...third },
    epoch: 1_700_000_000_000,
    version: 9,
    isAlive: true,
    outputs: first.checks.map((one) => ({
      name: one.name,
      status: one.status,
      kind: one.kind,
      output,
      ranAt: undefined,
      tookMs: 0,
    })),
  }));
