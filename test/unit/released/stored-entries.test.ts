/**
 * What any release has written into Consul, etcd or ZooKeeper is read whole. `scripts/stored-entries.mjs` has let those
 * releases write these entries into the real servers.
 */

import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';

import type { Entry } from '../../../src/backends/backend.ts';
import { fromConsul } from '../../../src/backends/consul/consul-layout.ts';
import type { ConsulInstance } from '../../../src/backends/consul/consul-layout.ts';
import * as etcd from '../../../src/backends/etcd/etcd-layout.ts';
import * as zooKeeper from '../../../src/backends/zookeeper/zookeeper-layout.ts';

const stored = join(import.meta.dirname, '../../fixtures/stored-entries');
const prefixes = { services: 'folkmoot/services/', grpc: 'folkmoot/grpc/' };
const paths = { services: '/folkmoot/services', curator: '/folkmoot/curator' };

/** Each reader gives `null` for an entry that repeats another for gRPC or Curator, and `undefined` for an unreadable one. */
const readers: Record<string, (held: object) => readonly (Entry | null | undefined)[]> = {
  consul: (held) => (held as readonly ConsulInstance[]).map(fromConsul),
  etcd: (held) =>
    Object.entries(held).map(([key, value]) =>
      etcd.readEntry(prefixes, key, JSON.stringify(value), 1),
    ),
  zookeeper: (held) =>
    Object.entries(held).map(([path, value]) => {
      const entry = zooKeeper.readEntry(paths, path, JSON.stringify(value), 1);
      return entry && (zooKeeper.isUnderItsService(path, entry) ? entry : undefined);
    }),
};

describe.each(readdirSync(stored))('written by %s', (version) => {
  it.each(Object.entries(readers))('the entries in %s have all fields', (server, read) => {
    const held = JSON.parse(readFileSync(join(stored, version, `${server}.json`), 'utf8'));
    const entries = read(held).filter((entry) => entry !== null);
    // Consul has its own order of checks.
    const records = entries.map(
      (entry) => entry && { ...entry.record, checks: new Set(entry.record.checks) },
    );
    expect(records).toEqual(recordsOf(version, server));
    for (const entry of entries) {
      expect(entry).toMatchObject({ node: 'shop 1', isAlive: true });
      expect(entry?.ttlMs).toBe(version === '0.2.0' ? undefined : 9_000);
      expect(entry?.epoch).toBeGreaterThan(Date.UTC(2020));
    }
    const outputs = entries.flatMap((entry) => entry?.outputs ?? []);
    expect(outputs.filter(({ status }) => status !== 'passing')).toMatchObject([
      { name: 'ping', kind: 'ttl', status: 'critical', output: 'refused' },
      { name: 'disk', kind: 'ttl', status: 'warning', output: 'nearly full' },
    ]);
  });
});

/** The services that the script has registered, ordered by name. */
function recordsOf(version: string, server: string): readonly object[] {
  const hasAllFields = version !== '0.2.0';
  const hasKinds = hasAllFields || server !== 'consul';
  const ifKnown = (fields: object): object => (hasAllFields ? fields : {});
  const check = (name: string, status: string) => ({
    name,
    status,
    ...(hasKinds && { kind: 'ttl' }),
  });
  const record = (service: string, fields: object) => ({
    service,
    id: service,
    address: '10.0.0.1',
    tags: [],
    meta: new Map(),
    weight: 1,
    zone: '',
    mode: 'serving',
    checks: new Set(),
    ...ifKnown({ nodeHealth: 'warning' }),
    ...fields,
  });
  return [
    record('cache', {
      port: 6379,
      mode: 'maintenance',
      checks: new Set([check('ping', 'critical')]),
      // Consul's check for maintenance always has a text.
      ...(server === 'consul' && { maintenanceReason: '' }),
      ...ifKnown({ maintenanceReason: 'new disk' }),
    }),
    record('db', { address: 'fd00::2', port: 5432, weight: 0, mode: 'draining' }),
    record('web', {
      id: hasAllFields ? 'web//ü,1' : 'web/ü,1',
      port: 80,
      tags: ['v2', 'blue'],
      meta: new Map(Object.entries({ shard: '7', 'build.id': 'x'.repeat(hasAllFields ? 600 : 6) })),
      weight: 3,
      zone: 'east',
      checks: new Set([check('ready', 'passing'), check('disk', 'warning')]),
      ...ifKnown({
        warningWeight: 2,
        restartGraceMs: 30_000,
        enableTagOverride: true,
        taggedAddresses: new Map([['wan', { address: '192.0.2.1', port: 443 }]]),
      }),
    }),
    ...(hasAllFields ? [record('worker', { port: 0 })] : []),
  ];
}
