// @module-tag long
// @module-tag cpu
/** The simulator and real nodes work under each test runner, by the recipes of the manual. */

import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { blockWith } from '../../support/results/page-lines.ts';
import { HostProject } from '../support/host-project.ts';

const page = 'guides/TESTING-YOUR-SERVERS.md';
const checks = readFileSync(new URL('runners/checks.js', import.meta.url), 'utf8');
const guide = blockWith(page, 'function trackPeers').replace(
  "import { test } from 'node:test';",
  '',
);
const asModules = { 'package.json': '{ "type": "module" }', 'checks.js': checks };

const testFile = (imports: string, fake: string, real: string): string => `${imports};
  import { defineChecks } from './checks.js';
  defineChecks({ test, fakeTimers: () => ${fake}, realTimers: () => ${real} });`;

it('node:test passes the checks', () => {
  const file = testFile(
    "import { mock, test } from 'node:test'",
    'mock.timers.enable()',
    'mock.timers.reset()',
  );
  using project = new HostProject({ ...asModules, 'a.test.js': file });
  expect(project.node(['a.test.js'])).toContain('pass 3');
});

it('Vitest passes the checks', () => {
  const file = testFile(
    "import { test, vi } from 'vitest'",
    'vi.useFakeTimers().advanceTimersByTime(3_600_000)',
    'vi.useRealTimers()',
  );
  // Vitest would transform a linked package, unlike an installed one.
  const config =
    'export default { test: { testTimeout: 60_000, server: { deps: { external: [/dist/] } } } };';
  using project = new HostProject({ ...asModules, 'a.test.js': file, 'vitest.config.js': config }, [
    'folkmoot',
    'vitest',
  ]);
  expect(project.node(['node_modules/vitest/vitest.mjs', 'run'])).toContain('3 passed');
});

describe('Jest, with the packed archive', { timeout: 300_000 }, () => {
  const file =
    guide +
    testFile(
      "import { jest } from '@jest/globals'",
      'jest.useFakeTimers()',
      'jest.useRealTimers()',
    );
  const loading = (subpaths: string): string =>
    `test.each('${subpaths}'.split(' '))('%s', (name) => void require('folkmoot/' + name));`;
  const recipe = JSON.parse(blockWith(page, 'transformIgnorePatterns')) as object;
  let project: HostProject;
  const jest = (config: object, env?: NodeJS.ProcessEnv): string => {
    const all = { ...config, testTimeout: 60_000, cacheDirectory: project.path('cache') };
    return project.node(
      ['node_modules/jest/bin/jest.js', '-i', '--config', JSON.stringify(all)],
      env,
    );
  };

  beforeAll(() => {
    project = new HostProject(
      {
        'package.json': '{}',
        'tsconfig.json': '{ "compilerOptions": { "module": "nodenext", "isolatedModules": true } }',
        'cjs/checks.js': checks,
        'cjs/a.spec.ts': file,
        'esm/package.json': asModules['package.json'],
        'esm/checks.js': checks,
        'esm/a.test.js': file,
        'mock/a.test.js': `jest.mock('fs', () => ({ readFileSync: jest.fn() }));
          ${loading('consul dns etcd fastify http machines metrics net observer registry rpc zookeeper')}`,
        'jsdom/a.test.js': loading(
          'consul consul-http dns etcd fastify http machines metrics net zookeeper',
        ),
      },
      [],
    );
    project.install([
      'jest@30',
      'jest-environment-jsdom@30',
      'ts-jest@29',
      'typescript@5',
      '@swc/core@1',
      '@swc/jest@0.2',
      'fast-check@5',
    ]);
  }, 600_000);
  afterAll(() => project[Symbol.dispose](), 600_000);

  it('passes the checks and the guide in a CommonJS project like that of NestJS', () => {
    expect(jest({ rootDir: 'cjs', ...recipe })).toContain('5 passed, 5 total');
  });

  it('passes them as ES modules', { tags: 'night' }, () => {
    const env = { NODE_OPTIONS: '--experimental-vm-modules' };
    expect(jest({ rootDir: 'esm' }, env)).toContain('5 passed, 5 total');
  });

  it('loads subpaths beside a mock of fs', () => {
    expect(jest({ rootDir: 'mock', ...recipe })).toContain('12 passed, 12 total');
  });

  it('loads subpaths under jsdom', () => {
    const config = { rootDir: 'jsdom', testEnvironment: 'jsdom', ...recipe };
    expect(jest(config)).toContain('10 passed, 10 total');
  });
});
