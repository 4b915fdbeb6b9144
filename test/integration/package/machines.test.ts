/** The TypeScript programs of docs/reference/MACHINES.md compile and run. */
// @module-tag long

import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { folderUntil } from '../../support/machine/temporary-folder.ts';
import { root } from './packaged-agent.ts';

const page = readFileSync(join(root, 'docs/reference/MACHINES.md'), 'utf8');
const programs = Array.from(page.matchAll(/^```ts\n(.*?)^```$/gms), ([, code = '']) => code);

/** Makes a project with the programs and the built package. */
function makeProject(): string {
  mkdirSync(join(root, '.cache'), { recursive: true });
  const project = folderUntil(onTestFinished, join(root, '.cache'));
  for (const name of ['dist', 'package.json'])
    cpSync(join(root, name), join(project, 'node_modules/folkmoot', name), {
      recursive: true,
      dereference: true,
    });
  cpSync(new URL('machines-program.mjs', import.meta.url), join(project, 'program.mjs'));
  cpSync(new URL('machines-scenarios.mjs', import.meta.url), join(project, 'scenarios.mjs'));
  writeFileSync(join(project, 'package.json'), '{ "type": "module" }');
  writeFileSync(join(project, 'tsconfig.json'), '{ "extends": "../../tsconfig.base.json" }');
  for (const [index, code] of programs.entries()) writeFileSync(join(project, `${index}.ts`), code);
  return project;
}

function run(cwd: string, ...args: readonly string[]): string {
  const { status, stdout, stderr } = spawnSync(process.execPath, args, {
    cwd,
    encoding: 'utf8',
    timeout: 100_000,
  });
  expect(status, `${stdout}${stderr}`).toBe(0);
  return stdout;
}

it('the programs have no casts', () => {
  expect(programs).toHaveLength(2);
  expect(programs.join('')).not.toMatch(/\b(?:as|any)\b|[\w\])]!|@ts-/);
});

it('only the jobs of a lost member move, also after a restore', () => {
  const project = makeProject();
  run(project, join(root, 'node_modules/typescript/bin/tsc'));
  const seen = JSON.parse(run(project, 'program.mjs', './0.js', './1.js'));
  let live = ['n1', 'n2', 'n3', 'n4', 'n5', 'n6'];
  let before: string[] = seen.start;
  expect(before.toSorted()).toEqual(live);
  for (const [step, lost] of Object.entries({ leave: 'n2', restore: 'n3', crash: 'n4' })) {
    live = live.filter((name) => name !== lost);
    const another = expect.toBeOneOf(live);
    expect(seen[step], `after the ${step}`).toEqual(
      before.map((name) => (name === lost ? another : name)),
    );
    before = seen[step];
  }
  expect(seen.alerts).toEqual(['n3', 'n4']);
});

it('the machines stay right after a deploy, a reap, a damaged snapshot and a worker’s restart', () => {
  const project = makeProject();
  run(project, join(root, 'node_modules/typescript/bin/tsc'), '--noCheck');
  const { alerts, workers, sent } = JSON.parse(run(project, 'scenarios.mjs', './0.js', './1.js'));
  // The steps are in parentheses, and each bare `b` is an alert.
  expect(alerts).toEqual([
    '(stop a) (restart a) (crash b) b',
    '(stop a) (restart a) (stop a) (restart a) (crash b) b',
    '(stop b) (reap)',
    '(crash b) b (reap) (restart b) (crash b) b',
    '(stop b) (stop a) (restart a)',
    '(crash b) b (stop a) (restart a)',
    '(stop a) (crash b) (restart a) b',
  ]);
  expect(workers).toEqual(['a c', 'a c']);
  const lostJob = sent.slice(0, 3).find((line: string) => line.endsWith('to b'));
  expect(sent.slice(3)).toEqual(['(crash a)', '(crash b)', '(restart b)', '(restart a)', lostJob]);
});
