/** Describes the steps of a test scenario as data, so that they can be generated, printed, simplified and replayed. */

import type { ConvergenceRules } from '../invariants/convergence.ts';
import type { LinkConditions, Protocol } from '../network/link.ts';
import type { SimulatedEventKind } from '../nodes/member-event.ts';
import { describeTags } from '../tracing/describe.ts';
import type { RegistryOption } from '../simulation-options.ts';

/** A condition that the cluster must meet. `at` lists the nodes to check, and defaults to all live nodes. */
export type Expectation =
  /** All live nodes see the same cluster. `gone` sets how they must see members that have failed or left. */
  | { readonly kind: 'converged'; readonly gone?: ConvergenceRules['gone'] }
  /** A member has this status. `unknown` means that the nodes do not know the member. */
  | {
      readonly kind: 'status';
      readonly name: string;
      readonly status: 'alive' | 'suspect' | 'leaving' | 'left' | 'failed' | 'unknown';
      readonly at?: readonly string[];
    }
  /** This many members are alive. */
  | { readonly kind: 'alive'; readonly count: number; readonly at?: readonly string[] }
  /** No event of this kind was emitted since the last `mark` operation. Without a `mark`, the whole run is checked. */
  | {
      readonly kind: 'no-event';
      readonly event: SimulatedEventKind;
      readonly at?: readonly string[];
    }
  /** Every live node that has a registry holds an exact copy of the other nodes' services. */
  | { readonly kind: 'catalogues' }
  /** In each node's view, the member `owner` offers exactly the services in `ids`. */
  | {
      readonly kind: 'services';
      readonly owner: string;
      readonly ids: readonly string[];
      readonly at?: readonly string[];
    }
  /** The given node is not running. */
  | { readonly kind: 'down'; readonly node: string };

/** One step of a scenario. Nodes are identified by id; times are in virtual ms. */
export type Operation =
  /**
   * Starts `count` nodes. Their ids continue the series `n1`, `n2`, … The new nodes join the node `via`, which is the
   * first node by default.
   */
  | {
      readonly kind: 'start-many';
      readonly count: number;
      readonly via?: string;
      readonly everyMs?: number;
    }
  | {
      readonly kind: 'start';
      readonly id: string;
      readonly name?: string;
      readonly via?: readonly string[];
      readonly ip?: string;
      readonly tags?: Readonly<Record<string, string>>;
      readonly clockOffsetMs?: number;
      readonly registry?: RegistryOption;
    }
  /** Opens a node's registry. Use this operation if the node did not open its registry at the start. */
  | { readonly kind: 'open-registry'; readonly node: string }
  /** Registers several services of a node at once. `services` maps each service id to its content. */
  | {
      readonly kind: 'register';
      readonly node: string;
      readonly services: Readonly<Record<string, string>>;
    }
  | { readonly kind: 'deregister'; readonly node: string; readonly ids: readonly string[] }
  | { readonly kind: 'join'; readonly node: string; readonly via: readonly string[] }
  | { readonly kind: 'leave'; readonly node: string; readonly stay?: boolean }
  | {
      readonly kind: 'force-leave';
      readonly node: string;
      readonly name: string;
      readonly prune?: boolean;
    }
  | {
      readonly kind: 'set-tags';
      readonly node: string;
      readonly tags: Readonly<Record<string, string>>;
    }
  | { readonly kind: 'crash'; readonly nodes: readonly string[]; readonly host?: boolean }
  | {
      readonly kind: 'restart';
      readonly node: string;
      readonly memory?: 'checkpoint' | 'none';
      readonly without?: readonly string[];
      readonly ip?: string;
      readonly via?: readonly string[];
    }
  | { readonly kind: 'pause'; readonly node: string; readonly forMs: number }
  | {
      readonly kind: 'cut';
      readonly from: readonly string[];
      readonly to: readonly string[];
      readonly protocol?: Protocol;
      readonly isOneWay?: boolean;
    }
  | {
      readonly kind: 'isolate';
      readonly nodes: readonly string[];
      readonly protocol?: Protocol;
      readonly isOneWay?: boolean;
    }
  | { readonly kind: 'heal' }
  | { readonly kind: 'network'; readonly conditions: Partial<LinkConditions> }
  | { readonly kind: 'clock'; readonly node: string; readonly jumpMs: number }
  | { readonly kind: 'clock-rate'; readonly node: string; readonly rate: number }
  | { readonly kind: 'run'; readonly forMs: number }
  /** Marks the current moment. A later `no-event` expectation counts only the events after this mark. */
  | { readonly kind: 'mark' }
  /** Waits up to `withinMs` for the condition. If `withinMs` is 0 (the default), the condition must already hold. */
  | { readonly kind: 'expect'; readonly that: Expectation; readonly withinMs?: number };

/** A test scenario: a title and a sequence of operations. */
export interface Scenario {
  readonly title: string;
  readonly operations: readonly Operation[];
}

/** Formats an operation as a line of a script. */
export function formatOperation(operation: Operation): string {
  switch (operation.kind) {
    case 'start-many':
      return `start ${operation.count} nodes${via(operation.via)}${every(operation.everyMs)}`;
    case 'start':
      return `start ${operation.id}${startDetails(operation)}`;
    case 'join':
      return `join ${operation.node}${via(operation.via)}`;
    case 'leave':
      return `leave ${operation.node}${operation.stay === true ? ' and stay' : ''}`;
    case 'force-leave':
      return `force-leave ${operation.name} by ${operation.node}${operation.prune === true ? ' and prune' : ''}`;
    case 'set-tags':
      return `set-tags ${operation.node} ${describeTags(new Map(Object.entries(operation.tags)))}`;
    case 'open-registry':
      return `open the registry of ${operation.node}`;
    case 'register':
      return `register at ${operation.node} ${services(operation.services)}`;
    case 'deregister':
      return `deregister at ${operation.node} ${list(operation.ids)}`;
    case 'crash':
      return `crash ${list(operation.nodes)}${operation.host === true ? ' with host' : ''}`;
    case 'restart':
      return `restart ${operation.node}${operation.memory === 'checkpoint' ? ' with memory' : ''}${without(operation.without)}${at(operation.ip)}${via(operation.via)}`;
    case 'pause':
      return `pause ${operation.node} for ${operation.forMs} ms`;
    case 'cut':
      return `cut ${list(operation.from)} ${arrow(operation)} ${list(operation.to)}`;
    case 'isolate':
      return `isolate ${list(operation.nodes)} ${arrow(operation)} others`;
    case 'heal':
    case 'mark':
      return operation.kind;
    case 'network':
      return `network ${JSON.stringify(operation.conditions)}`;
    case 'clock':
      return `clock of ${operation.node} jumps ${operation.jumpMs} ms`;
    case 'clock-rate':
      return `clock of ${operation.node} at rate ${operation.rate}`;
    case 'run':
      return `run ${operation.forMs} ms`;
    case 'expect':
      return `expect ${formatExpectation(operation.that)}${within(operation.withinMs)}`;
    default:
      return operation satisfies never;
  }
}

/** Formats a scenario as a script, with one numbered line for each operation. */
export function formatScenario(scenario: Scenario): string {
  const lines = scenario.operations.map(
    (operation, index) => `${String(index + 1).padStart(4)}  ${formatOperation(operation)}`,
  );
  return [`# ${scenario.title}`, ...lines].join('\n');
}

export function formatExpectation(expectation: Expectation): string {
  switch (expectation.kind) {
    case 'converged':
      return `converged${expectation.gone === undefined ? '' : `, the gone ${expectation.gone}`}`;
    case 'status':
      return `${expectation.name} ${expectation.status}${seenBy(expectation.at)}`;
    case 'alive':
      return `${expectation.count} alive${seenBy(expectation.at)}`;
    case 'no-event':
      return `no ${expectation.event}${seenBy(expectation.at)}`;
    case 'catalogues':
      return 'the same services everywhere';
    case 'services':
      return `services ${list(expectation.ids)} of ${expectation.owner}${seenBy(expectation.at)}`;
    case 'down':
      return `${expectation.node} down`;
    default:
      return expectation satisfies never;
  }
}

function startDetails(operation: Extract<Operation, { kind: 'start' }>): string {
  const { name, ip, tags, clockOffsetMs } = operation;
  const named = name === undefined ? '' : ` named ${name}`;
  const tagged = tags === undefined ? '' : ` with ${describeTags(new Map(Object.entries(tags)))}`;
  const skewed = clockOffsetMs === undefined ? '' : `, clock off by ${clockOffsetMs} ms`;
  const { registry } = operation;
  const registered = registry === undefined ? '' : `, registry ${JSON.stringify(registry)}`;
  return `${named}${at(ip)}${via(operation.via)}${tagged}${skewed}${registered}`;
}

/** Formats services for a script. Long contents are replaced by their length: `log-1=v2 log-2=(300 characters)`. */
function services(bodies: Readonly<Record<string, string>>): string {
  return list(
    Object.entries(bodies).map(([id, body]) => {
      return `${id}=${body.length > 16 ? `(${body.length} characters)` : body}`;
    }),
  );
}

function arrow(operation: { readonly protocol?: Protocol; readonly isOneWay?: boolean }): string {
  const { protocol = 'all', isOneWay = false } = operation;
  return `${isOneWay ? '->' : '<->'}${protocol === 'all' ? '' : ` (${protocol})`}`;
}

function via(ids: string | readonly string[] | undefined): string {
  if (ids === undefined) return '';
  return ` through ${typeof ids === 'string' ? ids : list(ids)}`;
}

function without(ids: readonly string[] | undefined): string {
  return ids === undefined || ids.length === 0 ? '' : ` without ${list(ids)}`;
}

function at(ip: string | undefined): string {
  return ip === undefined ? '' : ` at ${ip}`;
}

function every(everyMs: number | undefined): string {
  return everyMs === undefined ? '' : `, one every ${everyMs} ms`;
}

function seenBy(ids: readonly string[] | undefined): string {
  return ids === undefined ? '' : ` at ${list(ids)}`;
}

function within(withinMs: number | undefined): string {
  return withinMs === undefined ? '' : ` within ${withinMs} ms`;
}

function list(ids: readonly string[]): string {
  return ids.length > 12 ? `${ids.slice(0, 10).join(',')},… (${ids.length})` : ids.join(',');
}
