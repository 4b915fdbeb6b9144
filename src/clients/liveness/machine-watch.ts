/**
 * Tells a failed node from a failed machine. An agent can die while the database beside it is well. The machine's
 * kernel then refuses connections to the gossip port, whereas a machine that has vanished answers nothing.
 */

import type { ServiceInstance } from '../../registry/api.ts';
import type { GossipAddresses } from '../../registry/gossip-addresses.ts';
import { probeMachine } from '../../system/network/machine-probe.ts';
import type { Address } from '../../model/addresses/address.ts';

/** A machine is gone after this many probes in a row without an answer. One lost packet must not cut a connection. */
const unansweredMax = 4;

/** After an answer, the next probe follows after this many ticks. Otherwise there is a probe in each tick. */
const ticksPerCheck = unansweredMax + 1;

/** The shortest tick, however low `silenceMs` is. A refusal from another continent must arrive within three. */
const tickMsMin = 125;

/** A machine is no longer probed if nobody has asked about it for this many ticks. */
const unaskedTicksMax = 2 * ticksPerCheck;

/** Maximum number of open probes for one machine. The oldest one is closed first. */
const probesMax = 8;

/** How long to wait for proof while a proxy hangs up. Linux refuses only one datagram a second. */
const hangUpsMsMax = 10_000;

/** `unknown` means that the first probes are still under way, and `hidden` that only a proxy has answered them. */
export type MachineState = 'up' | 'unknown' | 'hidden' | 'gone';

interface Machine {
  readonly address: Address;
  /** The functions that end the open probes. */
  readonly probes: (() => void)[];
  hasAnswered: boolean;
  unanswered: number;
  /** The value that `unanswered` had at the latest hang-up, or 0. */
  hungUpAt: number;
  /** Time is counted in ticks, so that a blocked event loop cannot make a machine look gone. */
  ticksSinceProbe: number;
  ticksSinceAsked: number;
}

export class MachineWatch {
  readonly #registry: GossipAddresses;
  readonly #tickMs: number;
  readonly #trustIcmp: boolean;
  readonly #machines = new Map<string, Machine>();
  #timer: NodeJS.Timeout | undefined;

  /** A machine that answers nothing is `gone` within `checkMs` of the first question about it. */
  constructor(registry: GossipAddresses, checkMs: number, trustIcmp: boolean) {
    this.#registry = registry;
    this.#tickMs = Math.max(tickMsMin, checkMs / ticksPerCheck);
    this.#trustIcmp = trustIcmp;
  }

  /** Probes the machine of the instance's node, for as long as the calls go on. Without an address, it is `gone`. */
  stateOf(instance: ServiceInstance): MachineState {
    const key = `${instance.node} ${instance.epoch}`;
    const machine = this.#machines.get(key) ?? this.#add(key, instance);
    if (machine === undefined) return 'gone';
    machine.ticksSinceAsked = 0;
    const { unanswered, hungUpAt } = machine;
    const isUnproven = hungUpAt * this.#tickMs >= hangUpsMsMax;
    if (unanswered - hungUpAt >= unansweredMax || (isUnproven && this.#trustIcmp)) return 'gone';
    // A firewall may have dropped the proof. In doubt, no connection is cut.
    machine.hasAnswered ||= isUnproven;
    if (machine.hasAnswered) return 'up';
    return hungUpAt > 0 ? 'hidden' : 'unknown';
  }

  close(): void {
    for (const key of this.#machines.keys()) this.#delete(key);
  }

  #add(key: string, instance: ServiceInstance): Machine | undefined {
    const address = this.#registry.gossipAddressOf?.(instance);
    if (address === undefined) return undefined;
    const counts = { unanswered: 0, ticksSinceProbe: 0, ticksSinceAsked: 0 };
    const machine = { address, probes: [], hasAnswered: false, hungUpAt: 0, ...counts };
    this.#machines.set(key, machine);
    this.#timer ??= setInterval(() => this.#tick(), this.#tickMs).unref();
    probe(machine, this.#registry);
    return machine;
  }

  #delete(key: string): void {
    for (const end of this.#machines.get(key)?.probes ?? []) end();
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
      else if (machine.unanswered > 0 || machine.ticksSinceProbe >= ticksPerCheck)
        probe(machine, this.#registry);
    }
  }
}

/** After one proof, an accepted connection is answer enough, because an agent that starts listens before it replies. */
function probe(machine: Machine, registry: object): void {
  const { address, probes } = machine;
  // One late ack must leave no warning in an agent's log. A proxy may hold a ping, so other probes go between.
  const wantsReply = machine.hungUpAt > 2 * unaskedTicksMax && machine.unanswered % 4 === 0;
  const end = probeMachine(registry, address, wantsReply, (event) => {
    if (event === 'unsent') machine.unanswered = Math.max(0, machine.unanswered - 1);
    else if (event === 'proof' || machine.hasAnswered) {
      Object.assign(machine, { hasAnswered: true, hungUpAt: 0, unanswered: 0 });
      for (const endOther of probes.splice(0)) endOther();
    } else if (event === 'hung-up') machine.hungUpAt = machine.unanswered;
  });
  machine.unanswered += 1;
  machine.ticksSinceProbe = 0;
  if (probes.push(end) > probesMax) probes.shift()?.();
}
