/** Parses the options of a query: its recipients, its timeout, and how it is acknowledged and relayed. */

import type { Command } from '../../core/input.ts';
import { isStrings } from '../../utils/is-object.ts';
import { refuseUnknown } from '../../options/known-options.ts';
import type { Tags } from '../../model/members/member.ts';
import { relayFactorMax } from '../../model/messages/message-bounds.ts';
import { optionError } from '../../options/option-error.ts';
import {
  checked,
  optional,
  orDefault,
  readOptions,
  wholeNumber,
} from '../../options/option-table.ts';
import type { OptionTable } from '../../options/option-table.ts';
import type { QueryFilter } from '../../model/messages/serf-message.ts';
import type { WaitOptions } from '../abort.ts';
import type { TagsInput } from '../options/option-values.ts';
import { parseBoolean, parseInteger } from '../../options/parse-option.ts';
import { parseTagTexts } from '../options/option-values.ts';

/** The options of `node.query`. */
export interface QueryOptions extends WaitOptions {
  /**
   * How long to accept answers, in milliseconds, up to one hour. The default is 3.2 s in a small LAN, and is longer in
   * a larger cluster (see `limits.queryTimeoutMult`).
   */
  readonly timeoutMs?: number | undefined;
  /** The names of the members that should answer. The array must not be empty. Default: all members. */
  readonly nodes?: readonly string[] | undefined;
  /**
   * Selects members by their tags. Give a regular expression in RE2 syntax for each tag name. The expression may match
   * any part of the tag's value. A missing tag counts as an empty string. Default: all members.
   */
  readonly tags?: TagsInput | undefined;
  /** Whether members send an ack as soon as they receive the query. Default `false`. */
  readonly requestAck?: boolean | undefined;
  /** How many other members relay a copy of each answer, from 0 to 255. Relays help in lossy networks. Default 0. */
  readonly relayFactor?: number | undefined;
}

type QueryParameters = Pick<
  Extract<Command, { kind: 'query' }>,
  'filters' | 'requestAck' | 'relayFactor' | 'timeoutMs'
>;

/** Maximum value of `timeoutMs`: one hour. */
const queryTimeoutMsMax = 60 * 60 * 1_000;

const queryOptions = {
  timeoutMs: { parse: optional(wholeNumber({ min: 1, max: queryTimeoutMsMax })) },
  nodes: {
    parse: optional(
      checked<readonly string[]>(
        // Refuse an empty array, because an empty filter would select all members instead of none.
        (names) => isStrings(names) && names.length > 0,
        'Give the names of members, one at least; or leave it out.',
      ),
    ),
  },
  tags: { parse: optional((_, tags) => parseTagTexts(tags)) },
  requestAck: { parse: orDefault(false, parseBoolean) },
  relayFactor: { parse: (_, factor) => parseRelayFactor(factor) },
} satisfies OptionTable<Omit<QueryOptions, 'signal'>>;

/** @throws FolkmootError `ERR_OPTION` */
export async function parseQueryOptions(options: QueryOptions): Promise<QueryParameters> {
  refuseUnknown('query', options, [...Object.keys(queryOptions), 'signal']);
  const { nodes, tags, ...parameters } = readOptions(queryOptions, options);
  const byName: QueryFilter[] = nodes === undefined ? [] : [{ kind: 'nodes', names: nodes }];
  return { filters: [...byName, ...(await tagFilters(tags))], ...parameters };
}

/** @throws FolkmootError `ERR_OPTION` */
export function parseRelayFactor(relayFactor: unknown): number {
  return parseInteger('relayFactor', relayFactor ?? 0, { min: 0, max: relayFactorMax });
}

async function tagFilters(tags: Tags | undefined): Promise<readonly QueryFilter[]> {
  if (tags === undefined) return [];
  // Import `filters.ts` lazily, because it loads RE2. Most nodes never need RE2 on the main thread.
  const { isUsableExpression } = await import('../../wire/filters.ts');
  return Array.from(tags, ([tag, expression]) => {
    if (isUsableExpression(expression)) return { kind: 'tag', tag, expression };
    const remedy = 'Give a regular expression in RE2 syntax, at most 1,024 characters of it.';
    throw optionError(`tags.${tag}`, expression, remedy);
  });
}
