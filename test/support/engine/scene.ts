/**
 * One real engine, named `a`, among scripted processes that only answer pings. A test says what the engine hears,
 * and reads what it does, with the time of each action. That costs far less than a simulated cluster.
 */

import { Engine } from '../../../src/core/engine.ts';
import type { Command, ExchangeFailure, Input } from '../../../src/core/input.ts';
import type { EngineOptions } from '../../../src/core/options.ts';
import type { CommandResult, Note, Output } from '../../../src/core/output.ts';
import { formatAddress } from '../../../src/model/addresses/address.ts';
import type { Address } from '../../../src/model/addresses/address.ts';
import type { Fact, FactKind } from '../../../src/model/members/fact.ts';
import type { Member } from '../../../src/model/members/member.ts';
import type { Ack, PacketMessage, Ping, PushPull } from '../../../src/model/messages/message.ts';
import { seededRandom } from '../../../src/utils/random.ts';
import type { SerfMessage } from '../../../src/model/messages/serf-message.ts';
import { defaultLimits, profiles } from '../../../src/node/options/profiles.ts';
import { codec } from '../../../src/wire/codec.ts';
import { openPacket } from '../../../src/wire/packet.ts';
import { addressOf, alive, dead, stateOf } from './scene-messages.ts';

/** What happens at an address. It `refuses` connections if the process has died, and is `silent` if the machine has. */
export type Mode = 'answers' | 'only-tcp' | 'silent' | 'refuses';

/** How a member can be listed. */
export type Standing = 'alive' | 'suspect' | 'leaving' | 'failed' | 'left';

type Message = Exclude<PacketMessage, { kind: 'user' }> | SerfMessage;
type Timed<T> = T & { readonly at: number };
type Of<T, Kind> = Extract<T, { readonly kind: Kind }>;

/** A command. It has a result and a time once the engine has answered. */
export interface Call {
  readonly id: number;
  result?: CommandResult;
  at?: number;
}

const swimKinds = new Set(['ping', 'indirect-ping', 'ack', 'nack', 'alive', 'suspect', 'dead']);

export class Scene {
  readonly engine: Engine;
  readonly options: EngineOptions;
  now = 1_000_000;
  roundTripMs = 1;
  /** What a running process replies to a push/pull, or why the exchange fails. */
  reply: (name: string) => PushPull | ExchangeFailure['reason'] = () => 'closed';
  readonly #processes = new Map<string, { readonly name: string; readonly mode: Mode }>();
  readonly #readsChecksums = new Set<string>();
  readonly #calls: Call[] = [];
  readonly #arrivals: Timed<{ readonly input: Input }>[] = [];
  #outputs: Timed<Output>[] = [];
  #sent: Timed<Message & { readonly to: Address }>[] = [];

  constructor(changes: Partial<EngineOptions> = {}, seed = 1) {
    this.options = {
      ...profiles.lan,
      ...defaultLimits,
      packetOverheadBytes: 0,
      pushPullIntervalMs: 0,
      tethers: false,
      coordinates: false,
      name: 'a',
      advertise: addressOf('a'),
      tags: new Map(),
      ...changes,
    };
    this.engine = new Engine(this.options, { codec, random: seededRandom(seed) }, this.now);
    this.input({ kind: 'start' });
  }

  /** Sets what happens at an address. */
  host(name: string, mode: Mode, address = addressOf(name)): void {
    this.#processes.set(formatAddress(address), { name, mode });
  }

  /** Starts processes, and tells the engine of them. */
  meet(...names: readonly string[]): this {
    for (const name of names) this.host(name, 'answers');
    this.hear(...names.map((name) => alive(name)));
    return this;
  }

  /** Brings a live member, whose incarnation is 1, into a standing. A member that is gone refuses connections. */
  make(name: string, standing: Standing): void {
    if (standing === 'suspect')
      this.hear({ kind: 'suspect', node: name, incarnation: 1, from: 'w' });
    if (standing === 'leaving' || standing === 'left')
      this.hear({ kind: 'leave-intent', node: name, time: 1, prune: false });
    if (standing !== 'failed' && standing !== 'left') return;
    this.host(name, 'refuses');
    this.hear(dead(name, 1, standing === 'left' ? name : 'w'));
    this.advance(2_000, () => this.member(name)?.status === standing);
  }

  /** Kills a process. The engine hears of the death, and verifies it. */
  kill(name: string, incarnation = 1): void {
    const failures = (): number => this.facts('node-failed').length;
    const before = failures();
    this.host(name, 'refuses', this.member(name));
    this.hear(dead(name, incarnation, 'w'));
    this.advance(2_000, () => failures() > before);
  }

  /** Lets the engine merge a state, so that it is part of a cluster. */
  enter(): this {
    this.merge(stateOf([]));
    return this;
  }

  /** Passes in one packet from `w`. */
  hear(...messages: readonly Message[]): void {
    this.hearFrom(addressOf('w'), ...messages);
  }

  hearFrom(from: Address, ...messages: readonly Message[]): void {
    const wrapped = messages.map((message): PacketMessage =>
      swimKinds.has(message.kind)
        ? (message as PacketMessage)
        : { kind: 'user', payload: codec.encodeSerf(message as SerfMessage) },
    );
    this.input({ kind: 'packet', from, messages: wrapped });
  }

  /** Passes in a push/pull that `w` has started. */
  merge(message: PushPull): void {
    this.input({ kind: 'stream-request', stream: 1, from: addressOf('w'), message });
  }

  command(command: Command): Call {
    const call = { id: this.#calls.length + 1 };
    this.#calls.push(call);
    this.input({ kind: 'command', id: call.id, command });
    return call;
  }

  input(input: Input): void {
    for (const output of this.engine.step(input, this.now)) {
      this.#outputs.push({ ...output, at: this.now });
      if (output.kind === 'fact') this.#learn(output.fact);
      if (output.kind === 'send') this.#send(output);
      if (output.kind === 'exchange') this.#dial(output);
      if (output.kind !== 'answered') continue;
      const call = this.#calls[output.id - 1] as Call;
      if (call.result !== undefined) throw new Error(`command ${call.id} was answered twice`);
      Object.assign(call, { result: output.result, at: this.now });
    }
  }

  /** Lets `ms` pass, or less if `until` holds earlier. */
  advance(ms: number, until: () => boolean = () => false): void {
    const end = this.now + ms;
    while (!until()) {
      const arrivesAt = this.#arrivals[0]?.at ?? Infinity;
      const next = Math.min(arrivesAt, this.engine.deadline);
      this.now = Math.max(this.now, Math.min(next, end));
      if (next > end) return;
      const arrival = next === arrivesAt ? this.#arrivals.shift() : undefined;
      this.input(arrival?.input ?? { kind: 'timer' });
    }
  }

  member(name: string): Member | undefined {
    return this.engine.members.get(name);
  }

  /** The status that users see, or `undefined` if the name is not listed. */
  status(name: string): Standing | undefined {
    const member = this.member(name);
    return member?.memberState === 'none' ? undefined : member?.status;
  }

  get drops(): Readonly<Record<string, number>> {
    return this.engine.stats().drops;
  }

  outputs<Kind extends Output['kind']>(kind: Kind): Timed<Of<Output, Kind>>[] {
    return only(this.#outputs, kind);
  }

  facts<Kind extends FactKind>(kind: Kind): Of<Fact, Kind>[] {
    const all = this.outputs('fact').map(({ fact }) => fact);
    return only(all, kind);
  }

  /** The log entries whose text has these words. */
  notes(words: string): Note[] {
    return this.outputs('note').flatMap(({ note }) => (note.text.includes(words) ? [note] : []));
  }

  /** The messages of a kind that the engine has sent by UDP, to anybody or to one address. */
  sent<Kind extends Message['kind']>(kind: Kind, to?: Address) {
    return only(this.#sent, kind).filter((message) => isAt(message.to, to));
  }

  /** The connections that the engine has opened with a request of this kind. */
  dialled(kind: 'ping' | 'push-pull', to?: Address): Timed<Of<Output, 'exchange'>>[] {
    return this.outputs('exchange').filter(
      (each) => each.request.kind === kind && isAt(each.to, to),
    );
  }

  /** Forgets what the engine has done so far. */
  clear(): void {
    this.#outputs = [];
    this.#sent = [];
  }

  #learn(fact: Fact): void {
    if ('versions' in fact && fact.versions.protocolMax >= 5)
      this.#readsChecksums.add(formatAddress(fact.address));
  }

  #send({ to, message: packet, checksum }: Of<Output, 'send'>): void {
    if (checksum && !this.#readsChecksums.has(formatAddress(to)))
      throw new Error('the engine sent a checksum to a receiver that might not read it');
    for (const message of openPacket(packet, { keyring: undefined, label: '' }).messages) {
      this.#sent.push({ ...unwrapped(message), to, at: this.now });
      const process = this.#processes.get(formatAddress(to));
      if (message.kind === 'ping' && process?.mode === 'answers' && process.name === message.node)
        this.#later(this.roundTripMs, { kind: 'packet', from: to, messages: [ackOf(message)] });
    }
  }

  #dial({ to, request, exchange, timeoutMs }: Of<Output, 'exchange'>): void {
    const { name, mode } = this.#processes.get(formatAddress(to)) ?? { name: '', mode: 'silent' };
    const fail = (afterMs: number, reason: ExchangeFailure['reason']): void =>
      this.#later(afterMs, {
        kind: 'exchange-failed',
        exchange,
        failure: { reason, text: reason },
      });
    if (mode === 'silent') return fail(timeoutMs, 'timeout');
    if (mode === 'refuses') return fail(this.roundTripMs, 'refused');
    const isForIt = request.kind === 'ping' && request.node === name;
    const message = isForIt ? ackOf(request) : this.reply(name);
    if (typeof message === 'string') return fail(this.roundTripMs, message);
    return this.#later(this.roundTripMs, { kind: 'exchange-replied', exchange, message });
  }

  #later(afterMs: number, input: Input): void {
    const at = this.now + afterMs;
    const index = this.#arrivals.findLastIndex((arrival) => arrival.at <= at) + 1;
    this.#arrivals.splice(index, 0, { at, input });
  }
}

function only<T extends { readonly kind: string }, Kind>(all: readonly T[], kind: Kind) {
  return all.filter((each): each is Of<T, Kind> => each.kind === kind);
}

function isAt(address: Address, wanted: Address | undefined): boolean {
  return wanted === undefined || (address.ip === wanted.ip && address.port === wanted.port);
}

function ackOf({ sequence }: Ping): Ack {
  return { kind: 'ack', sequence, payload: null };
}

function unwrapped(message: PacketMessage): Message {
  if (message.kind !== 'user') return message;
  const decoded = codec.decodeSerf(message.payload);
  if (!decoded.ok) throw new Error(`the engine sent a message that is ${decoded.reason}`);
  return decoded.value;
}

/** `ok`, the code of the error, or `undefined` while a command has no answer. */
export function outcomeOf({ result }: Call): string | undefined {
  return result?.ok === true ? 'ok' : result?.error.code;
}
