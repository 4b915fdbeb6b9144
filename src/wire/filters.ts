/**
 * Encodes, reads and matches query filters. A filter selects the members that should answer a query. Folkmoot runs a
 * filter's regular expression with RE2, which needs only linear time.
 */

import type { RE2JS } from 're2js';

import type { FilterBudget } from '../core/codec.ts';
import { BoundedMap } from '../utils/bounded-map.ts';
import type { Tags } from '../model/members/member.ts';
import type { QueryFilter } from '../model/messages/serf-message.ts';
import { compilingSteps } from './compiling-steps.ts';
import { expressionSize } from './expression-size.ts';
import { limits } from './limits.ts';
import { MsgpackReader } from './msgpack-reader.ts';
import { MsgpackWriter } from './msgpack-writer.ts';
import { compileRe2 } from './re2.ts';
import { goList, text } from './shape.ts';
import { goStruct, named, readOrNothing, writeTyped } from './struct.ts';
import { wireErrors } from './wire-error.ts';

const filterTypes = { nodes: 0, tag: 1 } as const;
const tagFilterShape = goStruct({ tag: named('Tag', text), expression: named('Expr', text) });
const nodesFilterShape = goList(text);

/** The cost of compiling one regex instruction, in steps. Running an instruction on one character costs one step. */
const stepsPerInstruction = 50;

/** The name and tags of a node. They decide whether the node matches a query's filters. */
export interface FilterSubject {
  readonly name: string;
  readonly tags: Tags;
}

/** Encodes a filter as an element of a query's `filters`. */
export function encodeFilter(filter: QueryFilter): Uint8Array {
  const writer = new MsgpackWriter();
  switch (filter.kind) {
    case 'nodes':
      writeTyped(writer, filterTypes.nodes, nodesFilterShape, filter.names);
      break;
    case 'tag':
      writeTyped(writer, filterTypes.tag, tagFilterShape, filter);
      break;
    default:
      filter satisfies never;
  }
  return writer.finish();
}

/** Reads an element of a query's `filters`. Throws a `WireError` if the element is invalid. */
export function readFilter(bytes: Uint8Array): QueryFilter {
  if (bytes.length === 0) throw wireErrors.empty;
  const reader = new MsgpackReader(bytes, 1);
  switch (bytes[0]) {
    case filterTypes.nodes:
      return { kind: 'nodes', names: nodesFilterShape.read(reader) ?? [] };
    case filterTypes.tag:
      return { kind: 'tag', ...tagFilterShape.read(reader) };
    default:
      throw wireErrors.unknownType;
  }
}

/** Tests nodes against query filters. Caches the last {@link limits.filterCacheMax} compiled regular expressions. */
export class FilterMatcher {
  readonly #compiled = new BoundedMap<string, RE2JS | null>(limits.filterCacheMax);

  get size(): number {
    return this.#compiled.size;
  }

  /**
   * Whether the node `subject` matches all filters of a query. An unreadable or invalid filter never matches.
   * `budget` limits the CPU work. When the budget is used up, no further regular expressions are run. A skipped
   * expression counts as "no match".
   */
  matches(
    filters: readonly Uint8Array[] | null,
    subject: FilterSubject,
    budget?: FilterBudget,
  ): boolean {
    return filters === null || filters.every((filter) => this.#matchesOne(filter, subject, budget));
  }

  #matchesOne(bytes: Uint8Array, subject: FilterSubject, budget?: FilterBudget): boolean {
    const filter = readOrNothing(() => readFilter(bytes));
    if (filter === undefined) return false;
    switch (filter.kind) {
      case 'nodes':
        return filter.names.includes(subject.name);
      case 'tag':
        return this.#finds(filter.expression, subject.tags.get(filter.tag) ?? '', budget);
      default:
        return filter satisfies never;
    }
  }

  #finds(expression: string, value: string, budget?: FilterBudget): boolean {
    if (expression.length > limits.filterExpressionLengthMax) return false;
    // A lone surrogate stands for a byte of invalid UTF-8, which Go matches as U+FFFD.
    const subject = value.slice(0, limits.filterSubjectLengthMax).toWellFormed();
    const find = (): boolean => this.#compile(expression)?.matcher(subject).find() ?? false;
    if (budget === undefined) return find();
    const key = JSON.stringify([expression, subject]);
    if (!budget.results.has(key) && budget.steps > 0) {
      // Deduct the cost of compiling from the budget, even if the expression is cached. Otherwise the cache would
      // affect whether a filter matches, and a replay of recorded inputs could give a different result.
      const size = Math.min(expressionSize(expression), limits.filterProgramMax);
      budget.steps -= compilingSteps(expression) + size * (stepsPerInstruction + subject.length);
      budget.results.set(key, find());
    }
    return budget.results.get(key) ?? false;
  }

  #compile(expression: string): RE2JS | null {
    const known = this.#compiled.get(expression);
    if (known !== undefined) return known;
    const compiled = tryCompile(expression);
    this.#compiled.set(expression, compiled);
    return compiled;
  }
}

/** Whether a query filter can use this regular expression. The expression must be valid RE2 and not too large. */
export function isUsableExpression(expression: string): boolean {
  return expression.length <= limits.filterExpressionLengthMax && tryCompile(expression) !== null;
}

function tryCompile(expression: string): RE2JS | null {
  if (expressionSize(expression) > limits.filterProgramMax) return null;
  try {
    const compiled = compileRe2(expression);
    // Check the compiled size too, because the estimate may be too low, and a large program is slow to match.
    return compiled.programSize() > 2 * limits.filterProgramMax ? null : compiled;
  } catch {
    // An invalid expression matches nothing, whatever the error is.
    return null;
  }
}
