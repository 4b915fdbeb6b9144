import { describe, expect, it } from 'vitest';
import type { Query } from '../../../../src/model/messages/serf-message.ts';
import { codec } from '../../../../src/wire/codec.ts';
import { Harness } from '../../../support/engine/harness.ts';
import { alive } from '../../../support/engine/messages.ts';
import { asked, heard, reply } from '../../../support/engine/query-messages.ts';

describe('a key operation', () => {
  const response = (query: Query, from: string, answer: object) => ({
    ...reply(query, from, ''),
    payload: codec.encodeSerf({
      kind: 'key-response',
      result: true,
      message: '',
      keys: null,
      primaryKey: '',
      ...answer,
    }),
  });

  it('reports who refused, who stayed silent and whose list is cut, and ends when all have answered', () => {
    const node = new Harness();
    node.hear('b', alive('b'), alive('c'));
    const list = {
      kind: 'keys',
      operation: 'list',
      key: new Uint8Array(0),
      relayFactor: 0,
    } as const;
    const call = node.command(list);
    const query = asked(node);
    expect(query.name).toBe('_serf_list-keys');
    node.hear('a', response(query, 'a', { keys: ['x', 'y'], primaryKey: 'x' }));
    node.hear('b', response(query, 'b', { keys: ['x'], primaryKey: 'x', message: 'truncated' }));
    node.hear('c', response(query, 'c', { result: false, message: 'no' }));
    const { result } = call;
    expect(result?.ok === true && result.value).toEqual({
      kind: 'keys',
      operation: 'list',
      nodes: 3,
      responses: 3,
      errors: 1,
      messages: new Map([
        ['b', 'truncated'],
        ['c', 'no'],
      ]),
      keys: new Map([
        ['x', 2],
        ['y', 1],
      ]),
      primaryKeys: new Map([['x', 2]]),
      silent: [],
      truncated: ['b'],
    });
  });

  it('names the members that did not answer', () => {
    const node = new Harness({ probeIntervalMs: 1_000_000 });
    node.hear('b', alive('b'));
    const use = {
      kind: 'keys',
      operation: 'use',
      key: new Uint8Array(16),
      relayFactor: 0,
    } as const;
    const call = node.command(use);
    const query = asked(node);
    node.hear('a', response(query, 'a', {}));
    node.advance(10_000);
    const { result } = call;
    expect(result?.ok === true && result.value).toMatchObject({ responses: 1, silent: ['b'] });
  });
});

describe('a key query', () => {
  const keyQuery = (name: string, key = new Uint8Array(16)): Query =>
    heard({ name, payload: codec.encodeSerf({ kind: 'key-request', key }) });

  function answered(node: Harness) {
    const payload = node.sentOf('query-response')[0]?.payload ?? new Uint8Array(0);
    const decoded = codec.decodeSerf(payload);
    return decoded.ok && decoded.value.kind === 'key-response' ? decoded.value : undefined;
  }

  it('is answered with the keyring’s result, and never delivered to the user', () => {
    const calls: string[] = [];
    const keyring = {
      install: (key: Uint8Array) => void calls.push(`install ${key.length}`),
      use: () => 'requested key is not in the keyring',
      remove: () => undefined,
      list: () => ['primary', 'other'],
      wasStartedWith: () => false,
    };
    const harness = (): Harness => new Harness({}, { keyring });
    const one = harness();
    one.hear('b', keyQuery('_serf_install-key'));
    expect(calls).toEqual(['install 16']);
    expect(answered(one)).toMatchObject({ result: true, message: '' });
    expect(one.outputs.filter((output) => output.kind === 'query')).toHaveLength(0);
    const two = harness();
    two.hear('b', keyQuery('_serf_use-key'));
    expect(answered(two)).toMatchObject({
      result: false,
      message: expect.stringContaining('not in'),
    });
    const three = harness();
    three.hear('b', keyQuery('_serf_list-keys', new Uint8Array(0)));
    expect(answered(three)).toMatchObject({ keys: ['primary', 'other'], primaryKey: 'primary' });
    expect(answered(three)).not.toHaveProperty('wasStartedWith');
    const four = harness();
    four.hear('b', keyQuery('_serf_list-keys', new Uint8Array(32)));
    expect(answered(four)).toMatchObject({ primaryKey: 'primary', wasStartedWith: false });
  });

  it('without encryption, or without a request in it, is answered with a failure', () => {
    const plain = new Harness();
    plain.hear('b', keyQuery('_serf_remove-key'));
    expect(answered(plain)).toMatchObject({
      result: false,
      message: expect.stringMatching(/not enabled/),
    });
    const keyring = {
      install: () => undefined,
      use: () => undefined,
      remove: () => undefined,
      list: () => [],
      wasStartedWith: () => undefined,
    };
    // What ends a Go process is a failure here; no Folkmoot node could send the empty ones.
    for (const payload of [Uint8Array.of(7), Uint8Array.of(7, 0xc1), Uint8Array.of(6, 0x80)]) {
      const node = new Harness({}, { keyring });
      node.hear('b', heard({ name: '_serf_use-key', payload }));
      expect(answered(node)?.result).toBe(false);
    }
  });

  it('for a list that is too long is answered with what fits, and says so', () => {
    const keys = Array.from({ length: 50 }, (_, index) => `${index}`.padStart(44, 'k'));
    const keyring = {
      install: () => undefined,
      use: () => undefined,
      remove: () => undefined,
      list: () => keys,
      wasStartedWith: () => undefined,
    };
    const node = new Harness({}, { keyring });
    node.hear('b', keyQuery('_serf_list-keys', new Uint8Array(0)));
    expect(answered(node)?.keys).toHaveLength(17);
    expect(answered(node)?.message).toBe(
      'truncated key list response, showing first 17 of 50 keys',
    );
  });
});
