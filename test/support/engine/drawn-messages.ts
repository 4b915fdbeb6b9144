/** Drawn messages for one engine: the steps of properties that need no cluster. */

import * as fc from 'fast-check';
import type { Input } from '../../../src/core/input.ts';
import type { EngineOptions } from '../../../src/core/options.ts';
import { ipToBytes } from '../../../src/model/addresses/address.ts';
import { nodeStateNumbers } from '../../../src/model/members/member.ts';
import type { PacketMessage } from '../../../src/model/messages/message.ts';
import { ownVersions, versionsToBytes } from '../../../src/model/members/versions.ts';
import { profiles } from '../../../src/node/options/profiles.ts';
import { codec } from '../../../src/wire/codec.ts';
import { Harness } from './harness.ts';
import { wrapped } from './messages.ts';

export const startedAt = 1_785_000_000_000;
export const self = 'me';
export const selfIp = '10.0.0.1';
const from = { ip: '10.0.0.99', port: 7946 };
const meta = codec.encodeTags(new Map());
const versions = versionsToBytes(ownVersions);

export interface Entry {
  readonly name: string;
  readonly state: 'alive' | 'suspect' | 'failed' | 'left';
  readonly incarnation: number;
  readonly ip: string;
}

/** Something that reaches a node. */
export type Said =
  | {
      readonly kind: 'alive';
      readonly name: string;
      readonly incarnation: number;
      readonly ip: string;
    }
  | { readonly kind: 'suspect'; readonly name: string; readonly incarnation: number }
  | {
      readonly kind: 'dead';
      readonly name: string;
      readonly incarnation: number;
      readonly isOwn: boolean;
    }
  | {
      readonly kind: 'join' | 'leave';
      readonly name: string;
      readonly time: number;
      /** Of a leave: it need not be remembered. */
      readonly prune?: boolean;
    }
  | {
      readonly kind: 'push-pull';
      readonly entries: readonly Entry[];
      readonly time: number;
      readonly statusTimes: ReadonlyMap<string, number>;
      readonly left: readonly string[];
    };

export const names = ['x', 'y', 'z'];
const other = fc.constantFrom(...names);
export const anybody = fc.constantFrom(self, ...names);
const incarnation = fc.integer({ min: 1, max: 4 });
const time = fc.integer({ min: 0, max: 8 });
const ip = fc.constantFrom('10.0.0.7', '10.0.0.7', '10.0.0.8');

const entry: fc.Arbitrary<Entry> = fc.record({
  name: other,
  state: fc.constantFrom('alive', 'suspect', 'failed', 'left'),
  incarnation,
  ip,
});

const pushPull = fc
  .record({
    entries: fc.uniqueArray(entry, { selector: ({ name }) => name, maxLength: 3 }),
    time,
    times: fc.uniqueArray(fc.tuple(anybody, time), { selector: ([name]) => name, maxLength: 4 }),
    left: fc.uniqueArray(anybody, { maxLength: 2 }),
  })
  .map(({ times, ...rest }) => ({
    kind: 'push-pull' as const,
    ...rest,
    statusTimes: new Map(times),
  }));

export const said: fc.Arbitrary<Said> = fc.oneof(
  fc.record({ kind: fc.constant('alive' as const), name: other, incarnation, ip }),
  fc.record({ kind: fc.constant('suspect' as const), name: anybody, incarnation }),
  fc.record({
    kind: fc.constant('dead' as const),
    name: anybody,
    incarnation,
    isOwn: fc.boolean(),
  }),
  fc.record({ kind: fc.constantFrom('join' as const, 'leave' as const), name: anybody, time }),
  pushPull,
);

/** Lists of steps that print as a scenario. */
export function scenariosOf<T>(
  step: fc.Arbitrary<T>,
  format: (step: T) => string,
  size: fc.SizeForArbitrary = 'small',
): fc.Arbitrary<{ readonly list: readonly T[] }> {
  return fc.array(step, { maxLength: 40, size }).map((list) => ({
    list,
    [fc.toStringMethod]: () => `\n${list.map((each) => `  ${format(each)}`).join('\n')}\n`,
  }));
}

/** A step in words. */
export function wordsOf(each: Said): string {
  switch (each.kind) {
    case 'alive':
      return `alive ${each.name} #${each.incarnation} at ${each.ip}`;
    case 'suspect':
      return `suspect ${each.name} #${each.incarnation}`;
    case 'dead':
      return `dead ${each.name} #${each.incarnation} by ${each.isOwn ? 'itself' : 'another'}`;
    case 'join':
    case 'leave':
      return `${each.kind} intent ${each.name} @${each.time}${each.prune === true ? ', prune' : ''}`;
    case 'push-pull': {
      const entries = each.entries.map((e) => `${e.name} ${e.state} #${e.incarnation} at ${e.ip}`);
      const times = [...each.statusTimes].map(([name, at]) => `${name}@${at}`);
      return `push-pull @${each.time} [${entries.join(', ')}] times ${times.join(' ')} left ${each.left.join(' ')}`;
    }
    default:
      return each satisfies never;
  }
}

/** What fits into a packet. */
export type Claim = Exclude<Said, { readonly kind: 'push-pull' }>;

/** A step as it comes in: by packet, or by stream for a push/pull. */
export function inputOf(each: Said): Input {
  if (each.kind !== 'push-pull') return packetOf([messageOf(each)]);
  return { kind: 'stream-request', stream: 1, from, message: stateMessage(each) };
}

export function packetOf(messages: readonly PacketMessage[]): Input {
  return { kind: 'packet', from, messages };
}

export function messageOf(claim: Claim): PacketMessage {
  switch (claim.kind) {
    case 'alive': {
      const { name: node, incarnation: number, ip: at } = claim;
      const address = ipToBytes(at);
      return { kind: 'alive', node, incarnation: number, address, port: 7946, meta, versions };
    }
    case 'suspect':
      return { kind: 'suspect', node: claim.name, incarnation: claim.incarnation, from: 'w' };
    case 'dead': {
      const { name: node, incarnation: number, isOwn } = claim;
      return { kind: 'dead', node, incarnation: number, from: isOwn ? node : 'w' };
    }
    case 'join':
      return wrapped({ kind: 'join-intent', node: claim.name, time: claim.time });
    case 'leave': {
      const { name: node, time: at, prune = false } = claim;
      return wrapped({ kind: 'leave-intent', node, time: at, prune });
    }
    default:
      return claim satisfies never;
  }
}

function stateMessage(each: Extract<Said, { kind: 'push-pull' }>) {
  const userState = codec.encodeSerf({
    kind: 'serf-state',
    time: each.time,
    statusTimes: each.statusTimes,
    leftMembers: each.left,
    eventTime: 0,
    events: [],
    queryTime: 0,
  });
  const nodes = each.entries.map(({ name, state, incarnation: number, ip: at }) => ({
    name,
    address: ipToBytes(at),
    port: 7946,
    meta,
    incarnation: number,
    state: nodeStateNumbers[state],
    versions,
  }));
  return { kind: 'push-pull', join: false, nodes, userState } as const;
}

/** The engine that these messages are meant for. It has the defaults of a real node, and a real time. */
export function receivingHarness(changes: Partial<EngineOptions> = {}): Harness {
  const options = {
    pushPullIntervalMs: profiles.lan.pushPullIntervalMs,
    tethers: true,
    name: self,
    advertise: { ip: selfIp, port: 7946 },
    consults: { merge: false, alive: false, timeoutMs: 1_000, acceptOnTimeout: true },
    ...changes,
  };
  return new Harness(options, {}, startedAt);
}
