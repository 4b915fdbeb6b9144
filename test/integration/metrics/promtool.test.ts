/** `promtool` accepts the metrics, the alert rules and the queries of the dashboard. */
// @module-tag long

import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { createNode } from 'folkmoot';
import { metricsText } from 'folkmoot/metrics';
import { createRegistry } from 'folkmoot/registry';
import { describe, expect, it } from 'vitest';
import { metrics } from '../../../src/diagnostics/metrics/table.ts';
import { peerRecords } from '../../support/machine/peer-records.ts';
import { temporaryFolder } from '../../support/machine/temporary-folder.ts';

const record = peerRecords.find(({ id }) => id === 'promtool');
const packaging = fileURLToPath(new URL('../../../packaging/prometheus/', import.meta.url));
const dashboard = readFileSync(join(packaging, 'grafana-dashboard.json'), 'utf8');
const alerts = readFileSync(join(packaging, 'alerts.yml'), 'utf8');

/** Throws what it said if it does not accept what it was given. */
const promtool = (args: readonly string[], input = '') =>
  execFileSync(record?.binary ?? '', args, { input, encoding: 'utf8' });

it.each([
  ['the alert rules', alerts],
  ['the dashboard', dashboard],
])('only metrics that exist appear in %s', (_, text) => {
  const asked = [...text.matchAll(/\bfolkmoot_\w+/g)].map(([name]) => name);
  const names = new Set(
    metrics.flatMap(({ name, type }) =>
      type === 'histogram' ? [`${name}_bucket`, `${name}_sum`, `${name}_count`] : [name],
    ),
  );
  expect(asked.length).toBeGreaterThan(10);
  expect(asked.filter((name) => !names.has(name))).toEqual([]);
});

describe.skipIf(record?.status !== 'ready')(`promtool ${record?.reason ?? ''}`, () => {
  it('finds no fault with the metrics of a node', async () => {
    await using node = await createNode({ name: 'a', bind: '127.0.0.1:0', profile: 'local' });
    const registry = await createRegistry(node);
    await registry.register({ service: 'web', port: 80 });
    const { text } = await metricsText(node);
    expect(text).toContain('folkmoot_service_instances');
    expect(promtool(['check', 'metrics'], text)).toBe('');
  });

  it('accepts the alert rules', () => {
    expect(promtool(['check', 'rules', join(packaging, 'alerts.yml')])).toContain('SUCCESS');
  });

  it('understands every query of the dashboard', () => {
    const { panels } = JSON.parse(dashboard) as {
      readonly panels: readonly { readonly targets?: readonly { readonly expr: string }[] }[];
    };
    const queries = panels.flatMap(({ targets = [] }) => targets.map(({ expr }) => expr));
    expect(queries.length).toBeGreaterThan(20);
    const rules = queries.map((expr, index) => ({
      record: `panel:${index}`,
      expr: expr.replaceAll('$__rate_interval', '1m').replaceAll('$job', '.*'),
    }));
    using folder = temporaryFolder();
    const file = join(folder.path, 'rules.yml');
    // YAML includes JSON.
    writeFileSync(file, JSON.stringify({ groups: [{ name: 'dashboard', rules }] }));
    expect(promtool(['check', 'rules', file])).toContain(`${rules.length} rules found`);
  });
});
