/** A known name is claimed from a new address, either by the restarted member or by another node. */

import { describe, expect, it } from 'vitest';
import { ipToBytes } from '../../../../src/model/addresses/address.ts';
import type { Dead } from '../../../../src/model/messages/message.ts';
import { Harness } from '../../../support/engine/harness.ts';
import { alive } from '../../../support/engine/messages.ts';

const newIp = '127.0.0.99';
const elsewhere = (incarnation: number) => alive('b', incarnation, { address: ipToBytes(newIp) });
const dead = (incarnation: number): Dead => ({
  kind: 'dead',
  incarnation,
  node: 'b',
  from: 'c',
});

/** How long a refusal waits for an ack that may be on its way, and how long news of the death is waited for. */
const graceMs = 20;
const newsMs = 100;

/** A node that knows `b`, and `c`. */
function acquainted(): Harness {
  const node = new Harness();
  node.hear('b', alive('b', 3), alive('c'));
  node.clear();
  return node;
}

/** One that has heard some time ago that `b` is dead. */
function bereaved(): Harness {
  const node = acquainted();
  node.hearAndVerify('c', dead(3));
  node.advance(10);
  return node;
}

describe('a claim from another address', () => {
  it('is accepted once nobody answers at the dead member’s address', () => {
    const node = bereaved();
    node.hear('c', elsewhere(4));
    node.advance(newsMs);
    expect(node.member('b')).toMatchObject({ status: 'failed', ip: '127.0.0.2' });
    node.endStreamPing('refused');
    node.advance(graceMs);
    expect(node.member('b')).toMatchObject({ status: 'alive', ip: newIp, incarnation: 4 });
    expect(node.facts('name-conflicted')).toEqual([]);
  });

  it('is accepted after silence too', () => {
    const node = bereaved();
    node.hear('c', elsewhere(4));
    node.advance(newsMs + 500);
    expect(node.member('b')).toMatchObject({ status: 'alive', ip: newIp });
  });

  it('needs a higher incarnation than the dead member had', () => {
    const node = bereaved();
    node.hear('c', elsewhere(1));
    node.advance(newsMs + 500);
    expect(node.member('b')).toMatchObject({ status: 'failed', ip: '127.0.0.2' });
    node.hear('c', elsewhere(4));
    expect(node.member('b')).toMatchObject({ status: 'alive', ip: newIp, incarnation: 4 });
  });

  // Go: TestMemberList_AliveNode_Conflict
  it('is a conflict if the member answers, by packet or stream, however dead it seemed', () => {
    for (const isFailed of [false, true]) {
      const node = isFailed ? bereaved() : acquainted();
      node.hear('c', elsewhere(4));
      node.advance(newsMs);
      const sequence = node.sentOf('ping').findLast((ping) => ping.node === 'b')?.sequence ?? 0;
      node.hear('b', { kind: 'ack', sequence, payload: null });
      expect(node.facts('name-conflicted')).toMatchObject([
        { existing: { ip: '127.0.0.2' }, other: { ip: newIp } },
      ]);
      // It is not asked about every further claim.
      node.clear();
      node.hear('c', elsewhere(5));
      expect(node.facts('name-conflicted')).toHaveLength(1);
      expect(node.exchanges()).toEqual([]);
      expect(node.member('b')?.ip).toBe('127.0.0.2');
    }
  });

  it('waits for the verdict on a member that counts as alive, and does not answer', () => {
    const node = acquainted();
    node.hear('c', elsewhere(4));
    node.advance(newsMs + 500);
    expect(node.member('b')).toMatchObject({ status: 'suspect', ip: '127.0.0.2' });
    node.hearAndVerify('c', dead(3));
    expect(node.member('b')).toMatchObject({ status: 'alive', ip: newIp, incarnation: 4 });
  });

  it.each([
    { claims: [4], after: { status: 'alive', ip: newIp } },
    { claims: [1, 4], after: { status: 'alive', ip: newIp } },
    { claims: [1, 3], after: { status: 'suspect', ip: '127.0.0.2' } },
  ])('needs no further accusers if it is of a later incarnation: $claims', ({ claims, after }) => {
    const node = acquainted();
    node.hear('c', alive('d'), alive('e'));
    for (const incarnation of claims) {
      node.hear('c', elsewhere(incarnation));
      node.advance(newsMs + 500);
    }
    // A confirmed suspicion lasts 4 s, and an unconfirmed one 24 s.
    node.advance(3_000);
    expect(node.member('b')).toMatchObject({ status: 'suspect', ip: '127.0.0.2' });
    node.advance(1_000);
    expect(node.member('b')).toMatchObject(after);
  });

  it('is dropped if the member refutes its suspicion', () => {
    const node = acquainted();
    node.hear('c', elsewhere(4));
    node.advance(newsMs + 500);
    node.hear('b', alive('b', 4));
    expect(node.member('b')).toMatchObject({ status: 'alive', ip: '127.0.0.2' });
    node.hearAndVerify('c', dead(4));
    expect(node.member('b')).toMatchObject({ status: 'failed', ip: '127.0.0.2' });
  });

  it('needs no address check if the dead message comes in the same packet', () => {
    const node = acquainted();
    // Deaths are taken last of a packet.
    node.hear('c', elsewhere(4), dead(3));
    node.endStreamPing('refused');
    expect(node.member('b')).toMatchObject({ status: 'alive', ip: newIp });
    node.advance(newsMs);
    // Only the verification of the death has dialled.
    expect(node.exchanges()).toHaveLength(1);
  });

  it('is checked, however many claims came before it', () => {
    const node = new Harness({ probeIntervalMs: 3_600_000 });
    const names = Array.from({ length: 70 }, (_, index) => `m${index}`);
    for (const name of names) node.hear('m', alive(name));
    for (const [index, name] of names.entries()) {
      node.hear('c', alive(name, 2, { address: ipToBytes(newIp) }));
      expect(node.facts('name-conflicted')).toHaveLength(index);
      node.advance(newsMs);
      const sequence = node.sentOf('ping').findLast((ping) => ping.node === name)?.sequence ?? 0;
      node.hear('m', { kind: 'ack', sequence, payload: null });
      expect(node.facts('name-conflicted')).toHaveLength(index + 1);
    }
  });

  it('is a conflict at once if too many names are being checked', () => {
    const node = new Harness();
    const names = Array.from({ length: 70 }, (_, index) => `m${index}`);
    for (const name of names) node.hear('c', alive(name));
    for (const name of names) node.hear('c', alive(name, 2, { address: ipToBytes(newIp) }));
    expect(node.facts('name-conflicted')).toHaveLength(6);
  });
});
