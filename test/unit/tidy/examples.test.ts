/** A reader can find each example, and knows what to install for it. */

import { readdirSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';

const folder = new URL('../../../examples/', import.meta.url);
const textOf = (file: string): string => readFileSync(new URL(file, folder), 'utf8');
const examples = readdirSync(folder).filter((file) => /\.m?[jt]s$/.test(file));

it.each(examples)('%s is in the index, and names the packages that it imports', (file) => {
  const imported = textOf(file).matchAll(/^import .* from '(?!node:|\.)([^'/]+)/gm);
  const packages = [...new Set(['folkmoot', ...Array.from(imported, ([, name]) => name)])];
  expect(textOf(file)).toContain(`// Packages: ${packages.join(', ')}\n`);
  const row = textOf('README.md')
    .split('\n')
    .find((line) => line.startsWith(`| [${file}]`));
  expect(row).toBeDefined();
  for (const name of packages.slice(1)) expect(row).toContain(`\`${name}\``);
});

it.each(examples)(
  '%s gives its command, and is an ES module even in a CommonJS project',
  (file) => {
    expect(file).toMatch(/\.m[jt]s$/);
    expect(textOf(file)).toContain(`node ${file}`);
  },
);
