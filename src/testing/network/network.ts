/** The network between the simulated machines. It decides what happens to each packet and stream. */

import type { Random } from '../../utils/random.ts';
import { defaultConditions, drawDelay } from './link.ts';
import type { LinkConditions, LinkRule, Protocol } from './link.ts';
import { quantise } from '../nodes/node-clock.ts';

/** Maximum number of link rules. The number is limited because every rule is checked for every packet. */
export const linkRulesMax = 256;

/** The delay before a lost TCP segment is resent. The value is Linux's minimum. Each further loss doubles the delay. */
const retransmissionTimeoutMs = 200;
/** Maximum number of retransmissions of one TCP segment. More are not needed, because the stream times out first. */
const retransmissionsMax = 8;

/** The sender and the receiver of some traffic, as node indexes. */
export interface Route {
  readonly from: number;
  readonly to: number;
}

/** Why a datagram does not arrive. */
export type LossReason = 'loss' | 'cut' | 'mtu';

/** What happens to a datagram. It is either lost for some reason, or delivered once or twice after a delay. */
export type Fate =
  | { readonly kind: 'lost'; readonly reason: LossReason }
  | {
      readonly kind: 'delivered';
      readonly delayMs: number;
      readonly copyDelayMs: number | undefined;
    };

const lost: Readonly<Record<LossReason, Fate>> = {
  loss: { kind: 'lost', reason: 'loss' },
  cut: { kind: 'lost', reason: 'cut' },
  mtu: { kind: 'lost', reason: 'mtu' },
};

export class SimulatedNetwork {
  #conditions: LinkConditions;
  #rules: readonly LinkRule[] = [];
  #lastRule = 0;

  constructor(conditions: Partial<LinkConditions>) {
    this.#conditions = { ...defaultConditions, ...conditions };
  }

  /** The default network conditions. They apply to every link that no rule overrides. */
  get conditions(): LinkConditions {
    return this.#conditions;
  }

  change(conditions: Partial<LinkConditions>): void {
    this.#conditions = { ...this.#conditions, ...conditions };
  }

  get rules(): readonly LinkRule[] {
    return this.#rules;
  }

  /** Adds a rule, which overrides earlier rules. Returns `undefined` if there are too many rules. */
  addRule(rule: Omit<LinkRule, 'id'>): LinkRule | undefined {
    if (this.#rules.length >= linkRulesMax) return undefined;
    this.#lastRule += 1;
    const added = { ...rule, id: this.#lastRule };
    this.#rules = [...this.#rules, added];
    return added;
  }

  removeRules(isGone: (rule: LinkRule) => boolean): void {
    this.#rules = this.#rules.filter((rule) => !isGone(rule));
  }

  /** Returns the network conditions for traffic in one direction between two nodes. */
  between(route: Route, protocol: Exclude<Protocol, 'all'>): LinkConditions {
    let conditions = this.#conditions;
    // Link rules do not apply when a node sends to itself, because that traffic never leaves the machine.
    if (this.#rules.length === 0 || route.from === route.to) return conditions;
    for (const rule of this.#rules) {
      if (rule.protocol !== 'all' && rule.protocol !== protocol) continue;
      if (rule.from !== undefined && !rule.from.has(route.from)) continue;
      if (rule.to !== undefined && !rule.to.has(route.to)) continue;
      conditions = { ...conditions, ...rule.conditions };
    }
    return conditions;
  }

  /** Decides whether and when a datagram arrives. `bytes` is its size. */
  datagram(route: Route, bytes: number, random: Random): Fate {
    const conditions = this.between(route, 'udp');
    if (conditions.isBlocked) return lost.cut;
    if (bytes > conditions.datagramBytesMax) return lost.mtu;
    if (conditions.lossRate > 0 && random() < conditions.lossRate) return lost.loss;
    const delayMs = travel(conditions, random);
    const isDoubled = conditions.duplicateRate > 0 && random() < conditions.duplicateRate;
    const copyDelayMs = isDoubled ? delayMs + travel(conditions, random) : undefined;
    return { kind: 'delivered', delayMs, copyDelayMs };
  }

  /** The latency of stream data in this direction, or `undefined` if the link is cut. */
  flight(route: Route, random: Random): number | undefined {
    const conditions = this.between(route, 'tcp');
    if (conditions.isBlocked) return undefined;
    let delayMs = drawDelay(conditions.delay, random);
    let timeoutMs = retransmissionTimeoutMs;
    for (let attempt = 0; attempt < retransmissionsMax; attempt += 1) {
      if (conditions.lossRate === 0 || random() >= conditions.lossRate) break;
      delayMs += timeoutMs;
      timeoutMs *= 2;
    }
    return quantise(delayMs);
  }
}

function travel(conditions: LinkConditions, random: Random): number {
  const delayMs = drawDelay(conditions.delay, random);
  if (conditions.reorderRate === 0 || random() >= conditions.reorderRate) return delayMs;
  return quantise(delayMs + random() * conditions.reorderMs);
}
