/** Parses the options of a query: its recipients, its timeout, and how it is acknowledged and relayed. */

import type { Command } from '../core/input.ts';
import { relayFactorMax } from '../model/message-bounds.ts';
import type { QueryFilter } from '../model/serf-message.ts';
import type { WaitOptions } from './abort.ts';
import type { TagsInput } from './option-values.ts';
import { parseBoolean, parseInteger } from '../model/parse-option.ts';
import { optionError, parseTagTexts, refuseUnknown } from './option-values.ts';

export interface QueryOptions extends WaitOptions {
  /**
   * How long answers are accepted, in milliseconds. Default: Serf's formula, 3.2 s in a small LAN
   * (`queryTimeoutMult`).
   */
  readonly timeoutMs?: number | undefined;
  /** Only these members are to answer. Default: all. */
  readonly nodes?: readonly string[] | undefined;
  /**
   * Only members whose tags match are to answer: for each tag a regular expression in RE2 syntax, which may
   * match any part of the value. A tag that a member does not have counts as empty. Default: all.
   */
  readonly tags?: TagsInput | undefined;
  /** Whether members acknowledge the query as soon as they receive it, before they answer. Default false. */
  readonly requestAck?: boolean | undefined;
  /**
   * How many other members relay a copy of each answer, for networks that lose packets between two members. 0
   * to 255, default 0.
   */
  readonly relayFactor?: number | undefined;
}

type QueryParameters = Pick<
  Extract<Command, { kind: 'query' }>,
  'filters' | 'requestAck' | 'relayFactor' | 'timeoutMs'
>;

/** Maximum of `timeoutMs`: one hour. */
const queryTimeoutMsMax = 60 * 60 * 1_000;

/** @throws FolkmootError `ERR_OPTION` */
export async function parseQueryOptions(options: QueryOptions): Promise<QueryParameters> {
  refuseUnknown('query', options, [
    'timeoutMs',
    'nodes',
    'tags',
    'requestAck',
    'relayFactor',
    'signal',
  ]);
  const { timeoutMs, requestAck = false, relayFactor } = options;
  return {
    filters: [...nodeFilter(options.nodes), ...(await tagFilters(options.tags))],
    requestAck: parseBoolean('requestAck', requestAck),
    relayFactor: parseRelayFactor(relayFactor),
    timeoutMs:
      timeoutMs === undefined
        ? undefined
        : parseInteger('timeoutMs', timeoutMs, { min: 1, max: queryTimeoutMsMax }),
  };
}

/** @throws FolkmootError `ERR_OPTION` */
export function parseRelayFactor(relayFactor: number | undefined): number {
  return parseInteger('relayFactor', relayFactor ?? 0, { min: 0, max: relayFactorMax });
}

function nodeFilter(nodes: unknown): readonly QueryFilter[] {
  if (nodes === undefined) return [];
  const isList = Array.isArray(nodes) && nodes.every((name) => typeof name === 'string');
  // A computed list that is empty means no members, but a query without a filter goes to all members.
  if (isList && nodes.length > 0) return [{ kind: 'nodes', names: nodes }];
  throw optionError('nodes', nodes, 'Give the names of members, one at least; or leave it out.');
}

async function tagFilters(tags: TagsInput | undefined): Promise<readonly QueryFilter[]> {
  if (tags === undefined) return [];
  const expressions = parseTagTexts(tags);
  // This import loads RE2, which most nodes never need on the main thread.
  const { isUsableExpression } = await import('../wire/filters.ts');
  return Array.from(expressions, ([tag, expression]) => {
    if (isUsableExpression(expression)) return { kind: 'tag', tag, expression };
    const remedy = 'Give a regular expression in RE2 syntax, at most 1,024 characters of it.';
    throw optionError(`tags.${tag}`, expression, remedy);
  });
}
