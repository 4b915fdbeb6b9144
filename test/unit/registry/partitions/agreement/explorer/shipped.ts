/** Loads the shipped rules and their step, with one text replaced if a rule is to be taken out. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { stripTypeScriptTypes } from 'node:module';
import { compileFunction } from 'node:vm';

import type * as agreement from '../../../../../../src/registry/partitions/agreement/agreement.ts';
import type * as step from '../../../../../../src/registry/partitions/agreement/step.ts';

export type Shipped = typeof agreement & typeof step;

const folder = new URL('../../../../../../src/registry/partitions/agreement/', import.meta.url);
// The step imports nothing but the rules, so the two files can share one scope.
const source = ['agreement.ts', 'step.ts']
  .map((file) => readFileSync(new URL(file, folder), 'utf8'))
  .join('\n')
  .replaceAll(/^import [^;]*;/gm, '');

export function loadShipped(from = '', to = ''): Shipped {
  assert.ok(source.includes(from), `The rules no longer have this text: ${from}`);
  const code = stripTypeScriptTypes(source.replace(from, to));
  const names = Array.from(code.matchAll(/^export (?:const|function) (\w+)/gm), ([, name]) => name);
  const body = `${code.replaceAll(/^export /gm, '')}; return { ${names.join()} };`;
  return (compileFunction(body) as () => Shipped)();
}
