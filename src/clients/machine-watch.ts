/**
 * Tells a failed node from a failed machine. An agent can die while the database beside it is well. The machine's
 * kernel then refuses connections to the gossip port, whereas a machine that has vanished answers nothing.
 */

import { connect } from 'node:net';
import type { Socket } from 'node:net';

import { errorCode } from '../model/error-message.ts';
import type { ServiceInstance } from '../registry/api.ts';
import type { GossipAddresses } from '../registry/gossip-addresses.ts';
import type { Address } from '../model/address.ts';

/** A machine is gone after this many probes in a row without an answer. One lost packet must not cut a connection. */
const unansweredMax = 4;

/** After an answer, the next probe follows after this many ticks. Otherwise there is a probe in each tick. */
const ticksPerCheck = unansweredMax + 1;

/** The shortest tick, however low `silenceMs` is. */
const tickMsMin = 50;

/** A machine is no longer probed if nobody has asked about it for this many ticks. */
const unaskedTicksMax = 2 * ticksPerCheck;

/** Maximum number of open probes for one machine. The oldest one is closed first. */
const probesMax = 8;

/** With these errors, this process or its machine lacks the resources to send a probe. */
const unsentCodes = new Set<unknown>(['EMFILE', 'ENFILE', 'ENOBUFS', 'ENOMEM', 'EADDRNOTAVAIL']);

/** `unknown` means that the first probes are still under way. */
export type MachineState = 'up' | 'unknown' | 'gone';

interface Machine {
  readonly address: Address;
  readonly probes: Socket[];
  hasAnswered: boolean;
  hasRefused: boolean;
  unanswered: number;
  /** Time is counted in ticks, so that a blocked event loop cannot make a machine look gone. */
  ticksSinceProbe: number;
  ticksSinceAsked: number;
}

export class MachineWatch {
  readonly #registry: GossipAddresses;
  readonly #tickMs: number;
  readonly #machines = new Map<string, Machine>();
  #timer: NodeJS.Timeout | undefined;

  /** A machine that answers nothing is `gone` within `checkMs` of the first question about it. */
  constructor(registry: GossipAddresses, checkMs: number) {
    this.#registry = registry;
    this.#tickMs = Math.max(tickMsMin, checkMs / ticksPerCheck);
  }

  /** Probes the machine of the instance's node, for as long as the calls go on. Without an address, it is `gone`. */
  stateOf(instance: ServiceInstance): MachineState {
    const key = `${instance.node} ${instance.epoch}`;
    const machine = this.#machines.get(key) ?? this.#add(key, instance);
    if (machine === undefined) return 'gone';
    machine.ticksSinceAsked = 0;
    if (machine.unanswered >= unansweredMax) return 'gone';
    return machine.hasAnswered ? 'up' : 'unknown';
  }

  close(): void {
    for (const key of this.#machines.keys()) this.#delete(key);
  }

  #add(key: string, instance: ServiceInstance): Machine | undefined {
    const address = this.#registry.gossipAddressOf?.(instance);
    if (address === undefined) return undefined;
    const counts = { unanswered: 0, ticksSinceProbe: 0, ticksSinceAsked: 0 };
    const machine = { address, probes: [], hasAnswered: false, hasRefused: false, ...counts };
    this.#machines.set(key, machine);
    this.#timer ??= setInterval(() => this.#tick(), this.#tickMs).unref();
    probe(machine);
    return machine;
  }

  #delete(key: string): void {
    for (const socket of this.#machines.get(key)?.probes ?? []) socket.destroy();
    this.#machines.delete(key);
    if (this.#machines.size > 0) return;
    clearInterval(this.#timer);
    this.#timer = undefined;
  }

  #tick(): void {
    for (const [key, machine] of this.#machines) {
      machine.ticksSinceAsked += 1;
      machine.ticksSinceProbe += 1;
      if (machine.ticksSinceAsked > unaskedTicksMax) this.#delete(key);
      else if (machine.unanswered > 0 || machine.ticksSinceProbe >= ticksPerCheck) probe(machine);
    }
  }
}

/**
 * Connects, and hangs up at once. The kernel refuses, or an agent that has restarted hangs up too. An accepted
 * connection alone is no answer, because the kernel also accepts for a process that is frozen, with all its services.
 * After a refusal it is one, because an agent that starts may listen well before it can hang up.
 */
function probe(machine: Machine): void {
  const { address, probes } = machine;
  const answered = (): void => {
    machine.hasAnswered = true;
    machine.unanswered = 0;
    for (const socket of probes.splice(0)) socket.destroy();
  };
  const socket = connect({ host: address.ip, port: address.port });
  if (machine.hasRefused) socket.on('connect', answered);
  socket.on('end', answered).on('error', (error) => {
    const code = errorCode(error);
    machine.hasRefused ||= code === 'ECONNREFUSED';
    if (code === 'ECONNREFUSED' || code === 'ECONNRESET') answered();
    else if (unsentCodes.has(code)) machine.unanswered = Math.max(0, machine.unanswered - 1);
  });
  socket.end().resume().unref();
  machine.unanswered += 1;
  machine.ticksSinceProbe = 0;
  if (probes.push(socket) > probesMax) probes.shift()?.destroy();
}
