/** Serf's names and tags may hold any bytes. A lone surrogate stands for a byte of invalid UTF-8. */
// @module-tag long

import { expect, it } from 'vitest';

import { Resources } from '../../support/processes/resources.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { at, embed, runtimes } from '../../support/nodes/embedded.ts';

it.each(runtimes)('the %s runtime keeps the bytes of names and tags', async (runtime) => {
  const latin1 = 'caf\udce9';
  await using resources = new Resources();
  const a = resources.add(await embed('a', { runtime }));
  const b = resources.add(await embed(latin1, { runtime: 'inline', tags: { place: latin1 } }));
  const heard: string[] = [];
  a.event$.subscribe(({ name }) => heard.push(name));
  await a.join([at(b)]);
  expect(a.members.get(latin1)?.tags.get('place')).toBe(latin1);

  await b.emit(latin1);
  await waitFor(() => expect(heard).toEqual([latin1]));

  a.answer(latin1, () => 'a');
  b.answer(latin1, () => 'b');
  const { responses } = await a.query(latin1, '', { timeoutMs: 60_000 }).summary;
  expect([...responses].sort()).toEqual(['a', latin1]);

  await b.shutdown();
  const [, listed = ''] = [...a.members.keys()].sort();
  expect(await a.forceLeave(listed)).toEqual({ known: true });
});
