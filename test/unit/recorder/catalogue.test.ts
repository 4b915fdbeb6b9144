import { describe, expect, it } from 'vitest';

import { catalogueDefaults } from '../../../src/catalogue/settings.ts';
import type { OwnerDelta } from '../../../src/model/messages/catalogue-message.ts';
import type { Output } from '../../../src/core/output.ts';
import { replay } from '../../../src/testing/replay.ts';
import { codec } from '../../../src/wire/codec.ts';
import { addressOf, alive } from '../../support/engine/messages.ts';
import { RecordedNode } from './recorded-node.ts';

const text = (body: string): Uint8Array => new TextEncoder().encode(body);

function deltaOf(owner: string, from: number, ...bodies: readonly string[]): OwnerDelta {
  const entries = bodies.map((body, index) => ({
    id: body,
    version: from + index + 1,
    time: 1,
    body: text(body),
  }));
  return { owner, epoch: 36, from, to: from + bodies.length, entries };
}

/** A node that took part in all kinds of traffic of the catalogue. */
function busyNode(): RecordedNode {
  const node = new RecordedNode();
  const tags = codec.encodeTags(new Map([['rg', '1:10']]));
  node.hear('b', { ...alive('b'), meta: tags }, { ...alive('c'), meta: tags });
  node.command({ kind: 'open-catalogue', start: { limits: catalogueDefaults, epoch: 1_000_000 } });
  node.command({
    kind: 'put-services',
    services: [{ id: 'api', body: text('mine') }],
    awaitSpread: true,
  });
  node.hear('b', { kind: 'catalogue-deltas', deltas: [deltaOf('b', 0, 'one', 'two')] });
  node.advance(500);
  node.hear('b', { kind: 'catalogue-deltas', deltas: [deltaOf('b', 4, 'five')] });
  node.hear('c', { kind: 'catalogue-digest', hashes: new Uint8Array(128).fill(7) });
  const heads = [{ owner: 'c', epoch: 36, version: 9 }];
  node.hear('c', { kind: 'catalogue-notice', isReply: false, heads });
  node.advance(3_000);
  const from = addressOf('b');
  const request = { kind: 'check-outputs-request', id: 'api' } as const;
  const pull = { kind: 'catalogue-pull', isComplete: true, heads: [] } as const;
  for (const [stream, message] of [request, pull].entries()) {
    const payload = codec.encodeSerf(message);
    node.input({ kind: 'stream-request', stream, from, message: { kind: 'user', payload } });
  }
  node.input({ kind: 'check-outputs', stream: 0, body: text('fine') });
  node.command({ kind: 'fetch-outputs', owner: 'b', id: 'one' });
  node.command({ kind: 'put-services', services: [{ id: 'api', body: null }], awaitSpread: false });
  node.advance(20_000);
  return node;
}

const kindsOf = (outputs: readonly Output[]): ReadonlySet<string> =>
  new Set(outputs.map(({ kind }) => kind));

describe('the recording of a node with a catalogue', () => {
  it('replays to the same outputs', () => {
    const node = busyNode();
    const kinds = kindsOf(node.outputs);
    for (const kind of ['catalogue-changed', 'outputs-wanted', 'exchange', 'stream-reply']) {
      expect(kinds).toContain(kind);
    }
    const replayed: Output[] = [];
    const result = replay(node.engine.recording(), {
      onStep: ({ outputs }) => void replayed.push(...outputs),
    });
    expect(result).toMatchObject({ by: 'engine', mismatchAt: undefined, error: undefined });
    expect(replayed.map(({ kind }) => kind)).toEqual(node.outputs.map(({ kind }) => kind));
  });
});
