/** Runs the code with which docs/reference/MACHINES.md stores a machine. */

import { readFileSync } from 'node:fs';
import { compileFunction } from 'node:vm';
import * as rxjs from 'rxjs';
import { createActor } from 'xstate';
import type { AnyStateMachine } from 'xstate';

const page = readFileSync(new URL('../../../docs/reference/MACHINES.md', import.meta.url), 'utf8');
const [, recipe = ''] = /^## Restore a machine$.*?^```js\n(.*?)^```$/ms.exec(page) ?? [];

/** Starts the machine, from `json` if there is one. Returns the function that stops it. */
export function storeAsInManual(
  machine: AnyStateMachine,
  save: (json: string) => void,
  json?: string,
): () => void {
  const given = { rxjs, createActor, machine, save, json };
  const body = `${recipe.replace(/^import (.*) from 'rxjs'/m, 'const $1 = rxjs')}return stop;`;
  return compileFunction(body, Object.keys(given))(...Object.values(given)) as () => void;
}
