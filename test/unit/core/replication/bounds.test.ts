import { describe, expect, it } from 'vitest';
import { codec } from '../../../../src/wire/codec.ts';
import { Harness } from '../../../support/engine/harness.ts';
import { addressOf, alive } from '../../../support/engine/messages.ts';
import { capable, epoch, openRegistry, outcome, put, viewOf, withPeer } from './wires.ts';

describe('requests for the outputs of its own checks', () => {
  it('are refused as an overload while 256 are pending, not answered as an unknown service', () => {
    const node = withPeer();
    const ask = () => node.command({ kind: 'fetch-outputs', owner: 'a', id: 'web' });
    const pending = Array.from({ length: 256 }, ask);
    expect(pending.filter((call) => call.result !== undefined)).toEqual([]);
    expect(outcome(ask().result)).toMatchObject({ code: 'ERR_OVERLOAD' });
  });
});

describe('data that is too large for any message', () => {
  it('keeps a member with too long a name out of the catalogue', () => {
    const node = withPeer();
    const name = 'l'.repeat(300);
    node.hear('c', { ...capable('c', epoch), node: name });
    node.hear('b', { kind: 'catalogue-digest', hashes: new Uint8Array(128).fill(1) });
    node.advance(5_000);
    expect(viewOf(node).head(name)).toBeUndefined();
    expect(viewOf(node).stats().peers).toBe(1);
    const call = node.command({ kind: 'fetch-outputs', owner: name, id: 'web' });
    expect(outcome(call.result)).toMatchObject({ code: 'ERR_OPTION' });
  });

  it('is refused: calls that are empty or too long, and records over 4,096 bytes', () => {
    const node = withPeer({ recordBytesMax: 9_000 });
    for (const id of ['', 'x'.repeat(256), 'ä'.repeat(128)]) {
      const asked = node.command({ kind: 'fetch-outputs', owner: 'b', id });
      expect(outcome(asked.result)).toMatchObject({ details: { option: 'id' } });
      const set = put(node, { [id]: 'text' });
      expect(outcome(set.result)).toMatchObject({ details: { option: 'id' } });
    }
    expect(outcome(put(node, { web: 'x'.repeat(4_097) }).result)).toMatchObject({
      code: 'ERR_SERVICE_LIMIT',
      message: expect.stringMatching(/register less$/),
      details: { max: 4_096 },
    });
    expect(outcome(put(node, { ['ä'.repeat(127)]: 'x'.repeat(4_096) }).result)).toMatchObject({
      complete: true,
    });
    node.advance(1_000);
  });

  it('is refused: a registry of a node whose own name is too long, or with an invalid epoch', () => {
    const long = new Harness({ name: 'n'.repeat(256) });
    expect(outcome(openRegistry(long, epoch).result)).toMatchObject({
      details: { option: 'name' },
    });
    for (const wrong of [-1, 1.5, NaN, 2 ** 53]) {
      const node = new Harness();
      expect(outcome(openRegistry(node, wrong).result)).toMatchObject({
        details: { option: 'epoch' },
      });
      expect(node.engine.catalogue).toBeUndefined();
    }
  });

  it('is answered as unknown: outputs that are too large', () => {
    const node = withPeer();
    const payload = codec.encodeSerf({ kind: 'check-outputs-request', id: 'web' });
    const message = { kind: 'user', payload } as const;
    node.input({ kind: 'stream-request', stream: 5, from: addressOf('b'), message });
    const body = new Uint8Array(300_000);
    const reply = codec.encodeSerf({ kind: 'check-outputs-reply', body: null });
    expect(node.input({ kind: 'check-outputs', stream: 5, body })).toEqual([
      { kind: 'stream-reply', stream: 5, message: { kind: 'user', payload: reply } },
    ]);
  });

  it('changes nothing for members without a registry, whatever they are called', () => {
    const node = withPeer();
    node.hear('c', alive('l'.repeat(300)));
    expect(viewOf(node).stats().peers).toBe(1);
  });
});
