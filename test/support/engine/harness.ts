/**
 * One real engine, named `a`, in virtual time. A test passes in what the engine receives, moves its clock, and reads
 * what it does. Nobody answers the engine, unless the harness comes from {@link Harness.withPeers}.
 */

import { Engine } from '../../../src/core/engine.ts';
import type { EngineDependencies } from '../../../src/core/engine.ts';
import type { Command, Input } from '../../../src/core/input.ts';
import type { EngineOptions } from '../../../src/core/options.ts';
import type { CommandResult, Note, Output } from '../../../src/core/output.ts';
import type { Address } from '../../../src/model/addresses/address.ts';
import type { Fact, FactKind } from '../../../src/model/members/fact.ts';
import type { Member } from '../../../src/model/members/member.ts';
import type { PacketMessage, PushPull } from '../../../src/model/messages/message.ts';
import { defaultLimits, profiles } from '../../../src/node/options/profiles.ts';
import { seededRandom } from '../../../src/utils/random.ts';
import { codec } from '../../../src/wire/codec.ts';
import { addressOf, alive, dead, messagesIn, stateOf, unwrapped, wrapped } from './messages.ts';
import type { Message } from './messages.ts';
import { ScriptedPeers } from './scripted-peers.ts';

/** How a member can be listed. */
export type Status = 'alive' | 'suspect' | 'leaving' | 'failed' | 'left';

export type Sent = { readonly to: Address; readonly message: PacketMessage };

type Timed<T> = T & { readonly at: number };
type Of<T, Kind> = Extract<T, { readonly kind: Kind }>;

/** A command. It has a result and a time once the engine has answered. */
export interface Call {
  readonly id: number;
  result?: CommandResult;
  at?: number;
}

export class Harness {
  readonly engine: Engine;
  readonly options: EngineOptions;
  now: number;
  /** What the engine has done since the last {@link clear}. */
  readonly outputs: Output[] = [];
  readonly #times = new WeakMap<Output, number>();
  readonly #calls: Call[] = [];
  #peers: ScriptedPeers | undefined;

  constructor(
    changes: Partial<EngineOptions> = {},
    dependencies: Partial<EngineDependencies> = {},
    now = 1_000_000,
  ) {
    this.options = {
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
    this.now = now;
    this.engine = new Engine(
      this.options,
      { codec, random: seededRandom(1), ...dependencies },
      now,
    );
    this.input({ kind: 'start' });
  }

  /** An engine among scripted processes, which answer its pings, stay silent or refuse its connections. */
  static withPeers(changes: Partial<EngineOptions> = {}, seed = 1): Harness {
    // The acks of scripted processes carry no coordinates.
    const harness = new Harness({ coordinates: false, ...changes }, { random: seededRandom(seed) });
    harness.#peers = new ScriptedPeers();
    for (const output of harness.outputs) harness.#peers.receive(output, harness.now);
    return harness;
  }

  get peers(): ScriptedPeers {
    if (this.#peers === undefined) throw new Error('only Harness.withPeers() has peers');
    return this.#peers;
  }

  input(input: Input): readonly Output[] {
    const outputs = this.engine.step(input, this.now);
    for (const output of outputs) {
      this.outputs.push(output);
      this.#times.set(output, this.now);
      this.#peers?.receive(output, this.now);
      if (output.kind === 'answered') this.#settle(output);
    }
    return outputs;
  }

  /** Passes in one packet, from a member's usual address or from any other. */
  hear(from: string | Address, ...messages: readonly Message[]): readonly Output[] {
    const address = typeof from === 'string' ? addressOf(from) : from;
    return this.input({ kind: 'packet', from: address, messages: messages.map(wrapped) });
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
        only(this.outputs.slice(start), 'fact').some(
          ({ fact }) => fact.kind === 'node-failed' && fact.name === message.node,
        );
      this.advance(profiles.lan.probeIntervalMs, hasFailed);
      if (!hasFailed()) throw new Error(`${message.node} has not failed`);
    }
    return this.outputs.slice(start);
  }

  /** Passes in a push/pull that another member has started. */
  merge(message: PushPull, from = 'w'): readonly Output[] {
    return this.input({ kind: 'stream-request', stream: 1, from: addressOf(from), message });
  }

  /** The push/pull that this engine answers a stream with. */
  pushPullReply(request: PushPull, from = 'b'): PushPull {
    const [reply] = only(this.merge(request, from), 'stream-reply');
    if (reply?.message?.kind !== 'push-pull') throw new Error('no push/pull came back');
    return reply.message;
  }

  /** What becomes of the latest ping on a stream: it is answered, or its port refuses. */
  endStreamPing(outcome: 'ack' | 'refused'): void {
    const last = this.dialled('ping').at(-1);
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

  command(command: Command): Call {
    const call = { id: this.#calls.length + 1 };
    this.#calls.push(call);
    this.input({ kind: 'command', id: call.id, command });
    return call;
  }

  /** Lets `ms` pass, or less if `until` holds earlier. Timers fire and the peers' replies arrive on the way. */
  advance(ms: number, until: () => boolean = () => false): void {
    const end = this.now + ms;
    while (!until()) {
      const arrivesAt = this.#peers?.nextArrivalAt ?? Infinity;
      const next = Math.min(arrivesAt, this.engine.deadline);
      this.now = Math.max(this.now, Math.min(next, end));
      if (next > end) return;
      const arrival = next === arrivesAt ? this.#peers?.takeArrival() : undefined;
      this.input(arrival ?? { kind: 'timer' });
    }
  }

  /** Lets the engine merge a state, so that it is part of a cluster. */
  enter(): this {
    this.merge(stateOf([]));
    return this;
  }

  /** Starts peers, and announces them to the engine. */
  meet(...names: readonly string[]): this {
    for (const name of names) this.peers.host(name, 'answers');
    this.hear('w', ...names.map((name) => alive(name)));
    return this;
  }

  /** Brings a live peer, whose incarnation is 1, into a status. A peer that is gone refuses connections. */
  make(name: string, status: Status): void {
    if (status === 'suspect')
      this.hear('w', { kind: 'suspect', node: name, incarnation: 1, from: 'w' });
    if (status === 'leaving' || status === 'left')
      this.hear('w', { kind: 'leave-intent', node: name, time: 1, prune: false });
    if (status !== 'failed' && status !== 'left') return;
    this.peers.host(name, 'refuses');
    this.hear('w', dead(name, 1, status === 'left' ? name : 'w'));
    this.advance(2_000, () => this.member(name)?.status === status);
  }

  /** Kills a peer. The engine receives the verdict, and verifies it. */
  kill(name: string, incarnation = 1): void {
    const failures = (): number => this.facts('node-failed').length;
    const before = failures();
    this.peers.host(name, 'refuses', this.member(name));
    this.hear('w', dead(name, incarnation, 'w'));
    this.advance(2_000, () => failures() > before);
  }

  member(name: string): Member | undefined {
    return this.engine.members.get(name);
  }

  /** The status that users see, or `undefined` if the name is not listed. */
  status(name: string): Status | undefined {
    const member = this.member(name);
    return member?.memberState === 'none' ? undefined : member?.status;
  }

  get drops(): Readonly<Record<string, number>> {
    return this.engine.stats().drops;
  }

  /** The outputs of a kind, each with its time. */
  outputsOf<Kind extends Output['kind']>(kind: Kind): Timed<Of<Output, Kind>>[] {
    return only(this.outputs, kind).map((output) => ({
      ...output,
      at: this.#times.get(output) ?? NaN,
    }));
  }

  facts<Kind extends FactKind>(kind: Kind): Of<Fact, Kind>[] {
    const all = only(this.outputs, 'fact').map(({ fact }) => fact);
    return only(all, kind);
  }

  /** The log entries whose text has these words. */
  notes(words: string): Note[] {
    return only(this.outputs, 'note').flatMap(({ note }) =>
      note.text.includes(words) ? [note] : [],
    );
  }

  /** Every message that the engine has sent by UDP, out of its packets. */
  get sent(): Sent[] {
    return only(this.outputs, 'send').flatMap((send) =>
      messagesIn(send).map((message) => ({ to: send.to, message })),
    );
  }

  /** The sent messages of a kind. */
  sentOf<Kind extends Message['kind']>(kind: Kind): Of<Message, Kind>[] {
    const all = this.sent.map(({ message }) => (kind === 'user' ? message : unwrapped(message)));
    return only(all, kind);
  }

  /** The sent messages of a kind, to anybody or to one address, each with its receiver and its time. */
  sends<Kind extends Message['kind']>(kind: Kind, to?: Address) {
    return this.outputsOf('send')
      .filter((send) => isAt(send.to, to))
      .flatMap((send) =>
        only(messagesIn(send).map(unwrapped), kind).map((message) => ({
          ...message,
          to: send.to,
          at: send.at,
        })),
      );
  }

  exchanges(): Of<Output, 'exchange'>[] {
    return only(this.outputs, 'exchange');
  }

  /** The connections that the engine has opened with a request of this kind, each with its time. */
  dialled(kind: 'ping' | 'push-pull', to?: Address): Timed<Of<Output, 'exchange'>>[] {
    return this.outputsOf('exchange').filter(
      (each) => each.request.kind === kind && isAt(each.to, to),
    );
  }

  /** Forgets the outputs so far. */
  clear(): void {
    this.outputs.length = 0;
  }

  #settle({ id, result }: Of<Output, 'answered'>): void {
    const call = this.#calls[id - 1];
    // A test may pass in a command of its own as an input.
    if (call === undefined) return;
    if (call.result !== undefined) throw new Error(`command ${id} was answered twice`);
    Object.assign(call, { result, at: this.now });
  }
}

/** `ok`, the code of the error, or `undefined` while a command has no answer. */
export function outcomeOf({ result }: Call): string | undefined {
  return result?.ok === true ? 'ok' : result?.error.code;
}

function only<T extends { readonly kind: string }, const Kind>(all: readonly T[], kind: Kind) {
  return all.filter((each): each is Of<T, Kind> => each.kind === kind);
}

function isAt(address: Address, wanted: Address | undefined): boolean {
  return wanted === undefined || (address.ip === wanted.ip && address.port === wanted.port);
}
