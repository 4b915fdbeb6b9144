/** Injects faults into a simulation: network problems, wrong clocks and paused processes. */

import type { Cluster } from './cluster.ts';
import type { FaultEvent } from './fault-event.ts';
import { checkConditions } from './network/link.ts';
import type { LinkConditions, LinkRule, Protocol } from './network/link.ts';
import { FolkmootError } from '../model/error.ts';
import { refuseUnknown } from '../options/known-options.ts';
import { optionError } from '../options/option-error.ts';
import { linkRulesMax } from './network/network.ts';
import type { SimulatedNode } from './nodes/simulated-node.ts';
import type { ResetMoment } from './schedules/fault.ts';
import type { Resets } from './servers/tcp/resets.ts';

/** Which traffic a cut drops. By default, it drops UDP and TCP in both directions. */
export interface CutOptions {
  /** The network protocol whose traffic is blocked. Default `all`. */
  readonly protocol?: Protocol;
  /** Whether to block only one direction: from the first set of nodes to the second. Default false. */
  readonly isOneWay?: boolean;
}

/** When `faults.reset` strikes. */
export interface ResetOptions {
  /** Lets the reset wait for the next message, until `clearLinks` or `settle` is called. Default: it strikes at once. */
  readonly after?: ResetMoment | undefined;
}

/** Injects network faults, process pauses and clock errors. Available as `faults` on a simulation or test cluster. */
export class Faults {
  readonly #cluster: Cluster;
  readonly #node: (id: string) => SimulatedNode;
  /** `undefined` if no server has simulated connections. */
  readonly #resets: Resets | undefined;

  /** @internal */
  constructor(cluster: Cluster, node: (id: string) => SimulatedNode, resets?: Resets) {
    this.#cluster = cluster;
    this.#node = node;
    this.#resets = resets;
  }

  /** Changes the default network conditions. Rules for individual links still override these defaults. */
  network(conditions: Partial<LinkConditions>): void {
    checkConditions('', conditions);
    this.#cluster.network.change(conditions);
    this.#trace('network', JSON.stringify(conditions));
    this.#report({ kind: 'network', change: conditions });
  }

  /** Blocks all traffic between two sets of nodes until {@link heal} is called. Nodes are given by id. */
  partition(from: readonly string[], to: readonly string[], options: CutOptions = {}): void {
    refuseUnknown('', options, ['protocol', 'isOneWay']);
    const protocol = options.protocol ?? 'all';
    const isOneWay = options.isOneWay === true;
    for (const ids of [from, to]) assertList(ids);
    this.#addRule(from, to, protocol, { isBlocked: true });
    if (!isOneWay) this.#addRule(to, from, protocol, { isBlocked: true });
    this.#report({ kind: 'cut', from, to, protocol, isOneWay });
  }

  /** Blocks all traffic between these nodes and all other nodes that exist at this moment. */
  isolate(ids: readonly string[], options: CutOptions = {}): void {
    const others = [...this.#cluster.nodes.keys()].filter((id) => !ids.includes(id));
    this.partition(ids, others, options);
  }

  /** Changes the network conditions for traffic from one set of nodes to another. `undefined` means all nodes. */
  link(
    from: readonly string[] | undefined,
    to: readonly string[] | undefined,
    conditions: Partial<LinkConditions>,
    protocol: Protocol = 'all',
  ): void {
    checkConditions('', conditions);
    this.#addRule(from, to, protocol, conditions);
    const links = { from, to, protocol };
    if (conditions.isBlocked === true) this.#report({ kind: 'cut', ...links, isOneWay: true });
    else this.#report({ kind: 'link', ...links, change: conditions });
  }

  /**
   * Resets the tethers of these nodes, and refuses their new TCP connections for `forMs`, as when their sidecars restart.
   * UDP and the open connections of the servers' own code go on.
   */
  reject(ids: readonly string[], forMs: number): void {
    const cluster = this.#cluster;
    const conditions = { isRejected: true };
    this.#addRule(ids, undefined, 'tcp', conditions);
    this.#report({ kind: 'reject', nodes: ids });
    for (const id of ids) cluster.resetTethers(this.#node(id));
    const run = (): void => {
      const removed = this.#removeRules((rule) => rule.conditions === conditions);
      if (removed.length > 0) this.#report({ kind: 'reject-end', nodes: ids });
    };
    cluster.schedule({ kind: 'plan', run, time: cluster.now + forMs });
  }

  /**
   * Ends the open connections between the code of these servers and that of any other, as a proxy or a NAT does. Both
   * ends get `ECONNRESET`, and data on its way is lost. New connections work at once, and gossip is not disturbed.
   * Throws `ERR_OPTION` for an unknown name or option.
   */
  reset(ids: readonly string[], options: ResetOptions = {}): void {
    assertList(ids);
    refuseUnknown('', options, ['after']);
    const { after } = options;
    if (after !== undefined && !['send', 'read'].includes(after)) {
      throw optionError('after', after, 'Give send or read.');
    }
    const nodes = ids.map((id) => this.#node(id).id);
    this.#resets?.add({ nodes, ...(after && { after }) });
  }

  /** Removes all partitions. Other changes to the network conditions stay in effect. */
  heal(): void {
    const removed = this.#removeRules(isCut);
    this.#trace('heal', '');
    if (removed.length > 0) this.#report({ kind: 'heal', hadCut: true });
  }

  /** Removes all rules for individual links, including partitions, and the resets that wait for a message. */
  clearLinks(): void {
    this.#resets?.cancel();
    const removed = this.#removeRules(() => true);
    this.#trace('heal', 'all links');
    if (removed.length > 0) this.#report({ kind: 'heal', hadCut: removed.some(isCut) });
  }

  /**
   * Pauses a process as SIGSTOP would: its socket buffers fill up, and its timers do not fire. The process continues
   * after `forMs`, or when {@link resume} is called.
   */
  pause(id: string, forMs?: number): void {
    const node = this.#node(id);
    node.pause();
    if (forMs === undefined) return;
    const time = this.#cluster.now + forMs;
    const { epoch, pauses } = node;
    this.#cluster.schedule({ kind: 'resume', node, epoch, pauses, time });
  }

  resume(id: string): void {
    this.#node(id).resume();
  }

  /**
   * Moves a machine's clock by `byMs`, which may be negative. After a backward jump, the process reads a constant time
   * until the machine's clock has caught up.
   */
  jumpClock(id: string, byMs: number): void {
    const node = this.#node(id);
    this.#cluster.trace.add(this.#cluster.now, id, 'clock', `${byMs} ms`);
    this.#report({ kind: 'clock-jump', node: id, byMs });
    node.clock.jump(byMs, this.#cluster.now);
    node.rearm();
  }

  /**
   * Makes a machine's clock run fast or slow. At a rate of 1.01, the clock is one percent too fast. Throws `ERR_OPTION`
   * if the rate is not positive.
   */
  setClockRate(id: string, rate: number): void {
    if (!(rate > 0)) {
      throw new FolkmootError('ERR_OPTION', `rate ${rate} is not positive`, {
        option: 'rate',
        value: rate,
      });
    }
    const node = this.#node(id);
    this.#cluster.trace.add(this.#cluster.now, id, 'clock', `rate ${rate}`);
    this.#report({ kind: 'clock-rate', node: id, rate });
    node.clock.setRate(rate, this.#cluster.now);
    node.rearm();
  }

  #addRule(
    from: readonly string[] | undefined,
    to: readonly string[] | undefined,
    protocol: Protocol,
    conditions: Partial<LinkConditions>,
  ): void {
    const rule = { from: this.#indexes(from), to: this.#indexes(to), protocol, conditions };
    if (this.#cluster.network.addRule(rule) === undefined) {
      throw new FolkmootError('ERR_OPTION', `more than ${linkRulesMax} rules for links`, {
        option: 'link',
        value: linkRulesMax,
      });
    }
    const names = (ids: readonly string[] | undefined): string => ids?.join(',') ?? 'all';
    this.#trace('link', `${names(from)} -> ${names(to)} ${protocol} ${JSON.stringify(conditions)}`);
  }

  /** Returns the rules that it has removed. */
  #removeRules(isGone: (rule: LinkRule) => boolean): readonly LinkRule[] {
    const { network } = this.#cluster;
    const removed = network.rules.filter(isGone);
    network.removeRules(isGone);
    return removed;
  }

  #indexes(ids: readonly string[] | undefined): ReadonlySet<number> | undefined {
    return ids === undefined ? undefined : new Set(ids.map((id) => this.#node(id).index));
  }

  #trace(action: string, detail: string): void {
    this.#cluster.trace.add(this.#cluster.now, '*', action, detail);
  }

  #report(event: FaultEvent): void {
    this.#cluster.onFault?.(event);
  }
}

function assertList(ids: readonly string[]): void {
  if (typeof ids === 'string') throw optionError('ids', ids, 'Give a list of names.');
}

function isCut(rule: LinkRule): boolean {
  return rule.conditions.isBlocked === true;
}
