/** No member, address or tags get in without the consent of the user's delegate, and consent is enough. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { cases } from '../../support/runner/cases.ts';
import { addressOf, aliveWith, tagsOf } from '../../support/engine/messages.ts';
import { Harness } from '../../support/engine/harness.ts';

const timeoutMs = 300;

function harnessWith(delegate: 'alive' | 'merge', acceptOnTimeout: boolean): Harness {
  const asks = { alive: delegate === 'alive', merge: delegate === 'merge' };
  return Harness.withPeers({ consults: { ...asks, timeoutMs, acceptOnTimeout } });
}

function decide(harness: Harness, consult: number, accept: boolean): void {
  const verdict = accept ? { accept } : { accept, reason: 'not wanted' };
  harness.input({ kind: 'verdict', consult, verdict });
}

const usual = addressOf('x');
const addresses = [usual, usual, { ...usual, port: 1 }, addressOf('y')];
const claim = fc.record({
  role: fc.constantFrom('web', 'db', 'banned'),
  address: fc.constantFrom(...addresses),
  incarnation: fc.integer({ min: 1, max: 4 }),
});

it('a new member is listed only with an address and tags that the alive delegate has accepted', async () => {
  const claims = fc.array(claim, { minLength: 1, maxLength: 4 });
  const property = fc.property(claims, (scenario) => {
    const harness = harnessWith('alive', false);
    for (const each of scenario) harness.hear('w', aliveWith('x', each));
    expect(harness.member('x')).toBeUndefined();
    const first = scenario[0] as (typeof scenario)[0];
    const newest = scenario.reduce((one, next) =>
      next.incarnation > one.incarnation ? next : one,
    );
    const isSame = first.role === newest.role && first.address === newest.address;
    const asked = isSame ? [first] : [first, newest];
    for (const [index, { role, address }] of asked.entries()) {
      const { id = 0, consultation } = harness.outputsOf('consult')[index] ?? {};
      const candidate = { name: 'x', ...address, tags: tagsOf(role) };
      expect(consultation).toMatchObject({ kind: 'alive', candidate });
      decide(harness, id, role !== 'banned');
    }
    expect(harness.outputsOf('consult')).toHaveLength(asked.length);
    const admitted = (isSame ? [newest] : asked).filter(({ role }) => role !== 'banned');
    // A claim from another address must first win the name.
    const listed = admitted.findLast(({ address }) => address === admitted[0]?.address);
    const member = harness.member('x');
    expect([member?.tags.get('role'), member?.incarnation]).toEqual([
      listed?.role,
      listed?.incarnation,
    ]);
    expect(harness.drops['vetoed'] ?? 0).toBe(asked.filter(({ role }) => role === 'banned').length);
  });
  await fc.assert(property, { numRuns: cases(1_500) });
});
