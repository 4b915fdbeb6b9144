/** One engine under test: hand it messages, move its clock, look at what it says and does. */

import { Engine } from '../../../src/core/engine.ts';
import type { EngineDependencies } from '../../../src/core/engine.ts';
import type { Command, Input } from '../../../src/core/input.ts';
import type { EngineOptions } from '../../../src/core/options.ts';
import type { CommandResult, Output } from '../../../src/core/output.ts';
import type { Address } from '../../../src/model/addresses/address.ts';
import { ipToBytes } from '../../../src/model/addresses/address.ts';
import type { Fact, FactKind } from '../../../src/model/members/fact.ts';
import type { Member } from '../../../src/model/members/member.ts';
import type { Alive, PacketMessage, PushPull } from '../../../src/model/messages/message.ts';
import { seededRandom } from '../../../src/utils/random.ts';
import type { SerfMessage } from '../../../src/model/messages/serf-message.ts';
import { ownVersions, versionsToBytes } from '../../../src/model/members/versions.ts';
import { defaultLimits, profiles } from '../../../src/node/options/profiles.ts';
import { codec } from '../../../src/wire/codec.ts';
import { openPacket } from '../../../src/wire/packet.ts';

const plain = { keyring: undefined, label: '' };

/** Where the node `name` of a test is: node `b` is the second, and so on. */
export function addressOf(name: string): Address {
  return { ip: `127.0.0.${(name.codePointAt(0) ?? 0) - 96}`, port: 7946 };
}

export function alive(node: string, incarnation = 1, changes: Partial<Alive> = {}): Alive {
  return {
    kind: 'alive',
    incarnation,
    node,
    address: ipToBytes(addressOf(node).ip),
    port: 7946,
    meta: codec.encodeTags(new Map()),
    versions: versionsToBytes(ownVersions),
    ...changes,
  };
}

export type Sent = { readonly to: Address; readonly message: PacketMessage };

export class Harness {
  readonly engine: Engine;
  now = 1_000_000;
  readonly outputs: Output[] = [];
  #commands = 0;

  constructor(
    changes: Partial<EngineOptions> = {},
    dependencies: Partial<EngineDependencies> = {},
  ) {
    const options: EngineOptions = {
      ...profiles.lan,
      ...defaultLimits,
      packetOverheadBytes: 0,
      pushPullIntervalMs: 0,
      // They dial on their own: tests of them turn them on.
      tethers: false,
      name: 'a',
      advertise: addressOf('a'),
      tags: new Map(),
      ...changes,
    };
    this.engine = new Engine(
      options,
      { codec, random: seededRandom(1), ...dependencies },
      this.now,
    );
    this.input({ kind: 'start' });
  }

  input(input: Input): readonly Output[] {
    const outputs = this.engine.step(input, this.now);
    this.outputs.push(...outputs);
    return outputs;
  }

  /** Hands in one packet. */
  hear(from: string, ...messages: PacketMessage[]): readonly Output[] {
    return this.input({ kind: 'packet', from: addressOf(from), messages });
  }

  /**
   * Like {@link hear} for one message, where a member that is declared dead really is. If the engine verifies the
   * death, the member's port refuses the connection, and time passes until the ack is overdue.
   */
  hearAndVerify(from: string, message: PacketMessage): readonly Output[] {
    const start = this.outputs.length;
    const isDialled = this.hear(from, message).some(({ kind }) => kind === 'exchange');
    if (message.kind === 'dead' && isDialled) {
      this.endStreamPing('refused');
      const hasFailed = (): boolean =>
        this.outputs
          .slice(start)
          .some(
            (output) =>
              output.kind === 'fact' &&
              output.fact.kind === 'node-failed' &&
              output.fact.name === message.node,
          );
      this.advance(profiles.lan.probeIntervalMs, hasFailed);
      if (!hasFailed()) throw new Error(`${message.node} has not failed`);
    }
    return this.outputs.slice(start);
  }

  hearSerf(from: string, ...messages: SerfMessage[]): readonly Output[] {
    const payloads = messages.map((message) => codec.encodeSerf(message));
    return this.hear(from, ...payloads.map((payload) => ({ kind: 'user', payload }) as const));
  }

  /** Moves the clock, firing every deadline on the way, until `ms` later or `until` holds. */
  advance(ms: number, until: () => boolean = () => false): void {
    const end = this.now + ms;
    while (this.engine.deadline <= end && !until()) {
      this.now = Math.max(this.now, this.engine.deadline);
      this.input({ kind: 'timer' });
    }
    if (!until()) this.now = end;
  }

  command(command: Command): number {
    this.#commands += 1;
    this.input({ kind: 'command', id: this.#commands, command });
    return this.#commands;
  }

  result(id: number): CommandResult | undefined {
    for (const output of this.outputs) {
      if (output.kind === 'answered' && output.id === id) return output.result;
    }
    return undefined;
  }

  member(name: string): Member | undefined {
    return this.engine.members.get(name);
  }

  facts<K extends FactKind>(kind: K): Extract<Fact, { kind: K }>[] {
    return this.outputs.flatMap((output) =>
      output.kind === 'fact' && output.fact.kind === kind
        ? [output.fact as Extract<Fact, { kind: K }>]
        : [],
    );
  }

  /** Every message sent so far, out of its packets. */
  get sent(): Sent[] {
    return this.outputs.flatMap((output) =>
      output.kind === 'send'
        ? openPacket(output.message, plain).messages.map((message) => ({ to: output.to, message }))
        : [],
    );
  }

  sentOf<K extends PacketMessage['kind']>(kind: K): Extract<PacketMessage, { kind: K }>[] {
    return this.sent.flatMap(({ message }) =>
      message.kind === kind ? [message as Extract<PacketMessage, { kind: K }>] : [],
    );
  }

  sentSerf<K extends SerfMessage['kind']>(kind: K): Extract<SerfMessage, { kind: K }>[] {
    return this.sentOf('user').flatMap(({ payload }) => {
      const decoded = codec.decodeSerf(payload);
      return decoded.ok && decoded.value.kind === kind
        ? [decoded.value as Extract<SerfMessage, { kind: K }>]
        : [];
    });
  }

  exchanges(): Extract<Output, { kind: 'exchange' }>[] {
    return this.outputs.filter((output) => output.kind === 'exchange');
  }

  /** The push/pull that this engine answers a stream with. */
  pushPullReply(request: PushPull, from = 'b'): PushPull {
    const outputs = this.input({
      kind: 'stream-request',
      stream: 1,
      from: addressOf(from),
      message: request,
    });
    const reply = outputs.find((output) => output.kind === 'stream-reply');
    if (reply?.message?.kind !== 'push-pull') throw new Error('no push/pull came back');
    return reply.message;
  }

  /** What becomes of the latest ping on a stream: it is answered, or its port refuses. */
  endStreamPing(outcome: 'ack' | 'refused'): void {
    const last = this.exchanges().findLast(({ request }) => request.kind === 'ping');
    if (last?.request.kind !== 'ping') throw new Error('nobody was pinged on a stream');
    const { exchange, request } = last;
    if (outcome === 'ack') {
      const message = { kind: 'ack', sequence: request.sequence, payload: null } as const;
      this.input({ kind: 'exchange-replied', exchange, message });
    } else {
      const failure = { reason: 'refused', text: 'nobody listens there' } as const;
      this.input({ kind: 'exchange-failed', exchange, failure });
    }
  }

  /** Forgets the outputs so far. */
  clear(): void {
    this.outputs.length = 0;
  }
}
