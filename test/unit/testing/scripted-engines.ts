/** Fake engines for a simulation, and outputs for them, to test the world around engines. */

import type { EngineOptions } from '../../../src/core/options.ts';
import type { Output } from '../../../src/core/output.ts';
import type { Fact } from '../../../src/model/members/fact.ts';
import type { EngineFactory } from '../../../src/testing/nodes/world.ts';
import { codec } from '../../../src/wire/codec.ts';
import { FakeEngine } from '../../support/fakes/fake-engine.ts';

type MadeEngine = FakeEngine & { readonly options: EngineOptions };

/** A factory of fake engines. `of` returns the newest engine of a name. */
export function fakeEngines(react: FakeEngine['react'] = () => []) {
  const made: MadeEngine[] = [];
  const createEngine: EngineFactory = (options) => {
    const engine = Object.assign(new FakeEngine(), { options, react });
    made.push(engine);
    return engine;
  };
  const of = (name: string) => made.findLast(({ options }) => options.name === name) as MadeEngine;
  return { createEngine, made, of };
}

export const addressOf = (index: number) => ({ ip: `10.0.0.${index}`, port: 7946 });

/** A ping to the `index`th node. */
export function pingTo(index: number, sequence = 1): Output {
  const message = codec.encode({
    kind: 'ping',
    sequence,
    node: `n${index}`,
    sourceAddress: new Uint8Array(),
    sourcePort: 0,
    sourceNode: '',
  });
  return { kind: 'send', to: addressOf(index), message, checksum: false };
}

/** A stream ping to the `index`th node. */
export function dialTo(index: number, exchange = 1, expectsReply = true): Output {
  return {
    kind: 'exchange',
    exchange,
    to: addressOf(index),
    request: {
      kind: 'ping',
      sequence: exchange,
      node: `n${index}`,
      sourceAddress: new Uint8Array(),
      sourcePort: 0,
      sourceNode: '',
    },
    expectsReply,
    timeoutMs: 1_000,
  };
}

/** The fact that the node `name` has joined. */
export function joined(name: string, incarnation: number): Output {
  const fact: Fact = {
    kind: 'node-joined',
    name,
    at: 0,
    cause: { kind: 'consequence' },
    incarnation,
    address: addressOf(9),
    meta: new Uint8Array(),
    tags: new Map(),
    versions: {
      protocolMin: 1,
      protocolMax: 5,
      protocolCurrent: 2,
      delegateMin: 2,
      delegateMax: 5,
      delegateCurrent: 5,
    },
  };
  return { kind: 'fact', fact };
}
