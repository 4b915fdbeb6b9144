/**
 * The cluster as the agent reported it. Unchanged objects keep their identity, so their rows are not rendered again.
 */

import { nameKey } from '../src/model/services/service.ts';
import type {
  AllMessage,
  LiveMessage,
  NodeSummary,
  ServiceOverview,
  ShownNode,
  ShownStep,
} from '../src/ports/ui/protocol.ts';

/** When the page has more history entries than this, it drops the older half. */
const stepsMax = 2_000;

export class ShownCluster {
  observer = '';
  release = '';
  datacenter = '';
  freeze = '';
  isAsking = true;
  unlisted = '';
  /** How far the agent's clock is ahead of the browser's clock. */
  aheadMs = 0;
  /** When the latest message was sent. */
  heardAt = 0;
  readonly nodes = new Map<string, NodeSummary>();
  /** By lower-case name, because names that differ only in letter case are one service. */
  readonly services = new Map<string, ServiceOverview>();
  /** Counts the messages with the full state. Changes of instances may be missing before each. */
  starts = 0;
  /** They are called with each message. */
  readonly listeners = new Set<(message: LiveMessage) => void>();
  /** The latest history entries, oldest first. */
  steps: readonly ShownStep[] = [];
  /** Counts how often `steps` has lost entries. What was fetched from the journal must then be fetched again. */
  gaps = 0;

  apply(message: LiveMessage): void {
    this.aheadMs = message.now - Date.now();
    this.heardAt = message.now;
    if (message.kind === 'all') this.#begin(message);
    else {
      for (const name of message.goneNodes) this.nodes.delete(name);
      for (const name of message.goneServices) this.services.delete(name);
    }
    this.freeze = message.freeze;
    this.isAsking = message.isAsking;
    this.unlisted = message.unlisted;
    this.#tell(message.steps);
    for (const summary of message.nodes) this.nodes.set(summary.node.name, summary);
    for (const summary of message.services) this.services.set(nameKey(summary.service), summary);
    for (const listener of this.listeners) listener(message);
  }

  /** The current time on the agent's clock. */
  now(): number {
    return Date.now() + this.aheadMs;
  }

  member(name: string): ShownNode | undefined {
    return this.nodes.get(name)?.node;
  }

  #tell(steps: readonly ShownStep[]): void {
    const last = this.steps.at(-1)?.index ?? 0;
    const news = steps.filter(({ index }) => index > last);
    if (news.length > 0) this.steps = [...this.steps, ...news];
    if (this.steps.length <= stepsMax) return;
    this.steps = this.steps.slice(-stepsMax / 2);
    this.gaps += 1;
  }

  #begin({ observer, release, datacenter, steps: [first] }: AllMessage): void {
    this.observer = observer;
    this.release = release;
    this.datacenter = datacenter;
    this.starts += 1;
    this.nodes.clear();
    this.services.clear();
    // Keep the known history only if the new entries overlap it. They do not after an agent restart or a long gap.
    const goesOn = this.steps.some(({ index, at }) => index === first?.index && at === first.at);
    if (goesOn) return;
    this.steps = [];
    this.gaps += 1;
  }
}
