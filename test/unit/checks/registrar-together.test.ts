import { expect, it } from 'vitest';
import { hanging, put, registration, Stage, tcp } from '../../support/fakes/registrar-fixture.ts';

it('changes that belong together are one write, also if they change the health of the node', async () => {
  const stage = new Stage();
  stage.does = hanging(stage.clock);
  await stage.register([], { id: 'old' });
  stage.puts.length = 0;
  const writes: string[] = [];
  stage.answers = async (id) => {
    writes.push(id);
    return put;
  };
  const registrations = [
    registration([tcp], { service: '', id: '_folkmoot-node' }),
    registration([]),
  ];
  await stage.registrar.request({ kind: 'change-together', registrations, removed: ['old'] });
  expect(stage.texts).toEqual([
    '_folkmoot-node: serving tcp=critical',
    'api-1: serving',
    'old: gone',
  ]);
  expect(writes).toHaveLength(1);
});
