import { expect, it } from 'vitest';
import {
  hanging,
  put,
  registration,
  RegistrarFixture,
  tcp,
} from '../../support/fakes/registrar-fixture.ts';

it('changes that belong together are one write, also if they change the health of the node', async () => {
  const fixture = new RegistrarFixture();
  fixture.does = hanging(fixture.clock);
  await fixture.register([], { id: 'old' });
  fixture.puts.length = 0;
  const writes: string[] = [];
  fixture.answers = async (id) => {
    writes.push(id);
    return put;
  };
  const registrations = [
    registration([tcp], { service: '', id: '_folkmoot-node' }),
    registration([]),
  ];
  await fixture.registrar.request({ kind: 'change-together', registrations, removed: ['old'] });
  expect(fixture.texts).toEqual([
    '_folkmoot-node: serving tcp=critical',
    'api-1: serving',
    'old: gone',
  ]);
  expect(writes).toHaveLength(1);
});
