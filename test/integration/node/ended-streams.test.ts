/** What each stream gives a subscriber that subscribes after the node has shut down. */
// @module-tag long

import { createRegistry } from 'folkmoot/registry';
import { isObservable } from 'rxjs';
import { expect, it } from 'vitest';

import { embed } from '../../support/nodes/embedded.ts';

/** The values that each stream of an object emits before it completes at once. */
function lateValues(owner: object): Record<string, unknown[] | 'open'> {
  const names: string[] = [];
  for (let one = owner; one !== null; one = Object.getPrototypeOf(one)) {
    names.push(...Object.getOwnPropertyNames(one).filter((name) => name.endsWith('$')));
  }
  return Object.fromEntries(
    names.map((name) => {
      const stream: unknown = Reflect.get(owner, name);
      const values: unknown[] = [];
      const isClosed =
        isObservable(stream) && stream.subscribe((value) => values.push(value)).closed;
      return [name, isClosed ? values : 'open'];
    }),
  );
}

it('after a shutdown, all streams complete, and those of a state first emit the last one', async () => {
  const node = await embed('one', { runtime: 'inline' });
  const registry = await createRegistry(node);
  await node.shutdown();
  const all = {
    ...lateValues(node),
    ...lateValues(registry),
    ...lateValues({ watch$: registry.watch('web') }),
  };
  expect(Object.fromEntries(Object.entries(all).filter(([, values]) => values.length > 0))).toEqual(
    {
      state$: ['shutdown'],
      members$: [[...node.members.values()]],
      services$: [registry.services],
      freeze$: [{ isFrozen: false }],
      watch$: [expect.objectContaining({ instances: [] })],
    },
  );
});
