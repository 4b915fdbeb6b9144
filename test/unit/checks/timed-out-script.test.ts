/** What a script has printed follows the remark on its timeout. */

import { expect, it } from 'vitest';

import type { CheckSpec } from '../../../src/checks/check-spec.ts';
import {
  bad,
  good,
  registration,
  RegistrarFixture,
  tcp,
} from '../../support/fakes/registrar-fixture.ts';

const script: CheckSpec = {
  ...tcp,
  rise: 1,
  fall: 1,
  probe: { kind: 'script', command: ['steps'] },
};
const remark = 'timed out: not done within 5000 ms';

/** The script passes once. Its second run prints `printed`, and hangs. */
async function timedOut(printed: string, { isNeeded = false, spec = script } = {}) {
  const fixture = new RegistrarFixture();
  const { registrar, clock } = fixture;
  await registrar.request({
    kind: 'register',
    registration: { ...registration([spec]), isNeeded },
  });
  await clock.advance(1_000);
  fixture.does = (_, signal, aborted) =>
    new Promise((resolve) => {
      signal.addEventListener('abort', () => {
        aborted?.(printed);
        resolve(bad);
      });
    });
  await clock.advance(15_000);
  const shown = async () => {
    const reply = await registrar.request({ kind: 'outputs', id: 'api-1' });
    return reply.ok ? reply.outputs[0] : undefined;
  };
  return { fixture, shown };
}

it('the output and the log have it, until the next result', async () => {
  const { fixture, shown } = await timedOut('asking the database\n');
  const output = `${remark}: asking the database`;
  expect(await shown()).toMatchObject({ status: 'critical', output });
  expect(fixture.notes.at(-1)?.fields).toMatchObject({ output });
  fixture.does = () => Promise.resolve(good);
  await fixture.clock.advance(10_000);
  expect(await shown()).toMatchObject(good);
});

it('a silent script has only the remark', async () => {
  expect(await (await timedOut('')).shown()).toMatchObject({ output: remark });
});

it('the last instance stays in service', async () => {
  const { shown } = await timedOut('step 2', { isNeeded: true });
  const output = expect.stringMatching(/^timed out.* stays in service.*: step 2$/);
  expect(await shown()).toMatchObject({ status: 'warning', output });
});

it.each(['no answer within 2 s from the database', remark])(
  'the own error "%s" of the last instance is no timeout',
  async (output) => {
    const fixture = new RegistrarFixture();
    await fixture.registrar.request({
      kind: 'register',
      registration: { ...registration([script]), isNeeded: true },
    });
    await fixture.clock.advance(1_000);
    fixture.does = () => Promise.resolve({ status: 'critical', output });
    await fixture.clock.advance(10_000);
    const reply = await fixture.registrar.request({ kind: 'outputs', id: 'api-1' });
    expect(reply).toMatchObject({ outputs: [{ status: 'critical', output }] });
  },
);

it.each([
  { outputBytesMax: 4_096, end: `: ${'€'.repeat(1_351)} step 2` },
  { outputBytesMax: 47, end: ': € step 2' },
  { outputBytesMax: 35, end: '' },
])('an output of $outputBytesMax bytes keeps the end', async ({ outputBytesMax, end }) => {
  const spec = { ...script, outputBytesMax };
  const { shown } = await timedOut(`${'€'.repeat(1_363)} step 2`, { spec });
  expect((await shown())?.output).toBe(remark + end);
});
