/** Processes around one engine that only answer pings and push/pulls. They cost far less than a simulated cluster. */

import type { ExchangeFailure, Input } from '../../../src/core/input.ts';
import type { Output } from '../../../src/core/output.ts';
import { formatAddress } from '../../../src/model/addresses/address.ts';
import type { Fact } from '../../../src/model/members/fact.ts';
import type { Ack, Ping, PushPull } from '../../../src/model/messages/message.ts';
import { addressOf, messagesIn, unwrapped } from './messages.ts';

/** What happens at an address. It `refuses` connections if the process has died, and is `silent` if the machine has. */
export type Mode = 'answers' | 'only-tcp' | 'silent' | 'refuses';

export class ScriptedPeers {
  roundTripMs = 1;
  /** What a running process replies to a push/pull, or why the exchange fails. */
  reply: (name: string) => PushPull | ExchangeFailure['reason'] = () => 'closed';
  readonly #processes = new Map<string, { readonly name: string; readonly mode: Mode }>();
  readonly #readsChecksums = new Set<string>();
  readonly #arrivals: { readonly at: number; readonly input: Input }[] = [];

  /** Sets what happens at an address. All other addresses are silent. */
  host(name: string, mode: Mode, address = addressOf(name)): void {
    this.#processes.set(formatAddress(address), { name, mode });
  }

  /** When the next reply reaches the engine. */
  get nextArrivalAt(): number {
    return this.#arrivals[0]?.at ?? Infinity;
  }

  takeArrival(): Input | undefined {
    return this.#arrivals.shift()?.input;
  }

  /** Schedules the replies to an output. Throws if the engine sends what its receiver could not read. */
  receive(output: Output, now: number): void {
    if (output.kind === 'fact') this.#learn(output.fact);
    if (output.kind === 'send') this.#receivePacket(output, now);
    if (output.kind === 'exchange') this.#accept(output, now);
  }

  #learn(fact: Fact): void {
    if ('versions' in fact && fact.versions.protocolMax >= 5)
      this.#readsChecksums.add(formatAddress(fact.address));
  }

  #receivePacket(send: Extract<Output, { kind: 'send' }>, now: number): void {
    const { to, checksum } = send;
    if (checksum && !this.#readsChecksums.has(formatAddress(to)))
      throw new Error('the engine sent a checksum to a receiver that might not read it');
    const process = this.#processes.get(formatAddress(to));
    for (const message of messagesIn(send).map(unwrapped)) {
      if (message.kind === 'ping' && process?.mode === 'answers' && process.name === message.node)
        this.#schedule(now + this.roundTripMs, {
          kind: 'packet',
          from: to,
          messages: [ackOf(message)],
        });
    }
  }

  #accept(
    { to, request, exchange, timeoutMs }: Extract<Output, { kind: 'exchange' }>,
    now: number,
  ): void {
    const { name, mode } = this.#processes.get(formatAddress(to)) ?? { name: '', mode: 'silent' };
    const fail = (afterMs: number, reason: ExchangeFailure['reason']): void =>
      this.#schedule(now + afterMs, {
        kind: 'exchange-failed',
        exchange,
        failure: { reason, text: reason },
      });
    if (mode === 'silent') return fail(timeoutMs, 'timeout');
    if (mode === 'refuses') return fail(this.roundTripMs, 'refused');
    const isForIt = request.kind === 'ping' && request.node === name;
    const message = isForIt ? ackOf(request) : this.reply(name);
    if (typeof message === 'string') return fail(this.roundTripMs, message);
    return this.#schedule(now + this.roundTripMs, { kind: 'exchange-replied', exchange, message });
  }

  #schedule(at: number, input: Input): void {
    const index = this.#arrivals.findLastIndex((arrival) => arrival.at <= at) + 1;
    this.#arrivals.splice(index, 0, { at, input });
  }
}

function ackOf({ sequence }: Ping): Ack {
  return { kind: 'ack', sequence, payload: null };
}
