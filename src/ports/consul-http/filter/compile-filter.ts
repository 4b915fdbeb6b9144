/** Compiles a filter expression to a predicate for the objects in a response. */

import { compileMatch } from '../../../checks/body-match.ts';
import { errorMessage } from '../../../utils/error-message.ts';
import { compilingSteps } from '../../../wire/compiling-steps.ts';
import { consulHttpLimits } from '../consul-http-limits.ts';
import { booleanOf } from '../../../options/boolean-text.ts';
import { ConsulError } from '../consul-request.ts';
import type { FilterFields, FieldType } from './filter-fields.ts';
import { parseFilter } from './parse-filter.ts';
import type { Expression, Match, MatchOperator } from './parse-filter.ts';

export type Test = (value: unknown) => boolean;

/** @throws ConsulError 500 with Consul's message if the expression is invalid; 400 if it is too long. */
export function compileFilter(text: string, fields: FilterFields): Test {
  if (text.length > consulHttpLimits.filterLengthMax) {
    throw new ConsulError(
      400,
      `The filter has more than ${consulHttpLimits.filterLengthMax} characters`,
    );
  }
  try {
    return compiled(parseFilter(text), fields, new Steps());
  } catch (error) {
    if (error instanceof ConsulError) throw error;
    const reason = errorMessage(error);
    throw new ConsulError(500, `Failed to create boolean expression evaluator: ${reason}`);
  }
}

/**
 * Counts the work of all regular expressions in one request, in steps. RE2 runs in linear time, so limiting the steps
 * also limits how long a request can block the process.
 */
class Steps {
  #taken = 0;

  /** @throws ConsulError 400 */
  take(steps: number): void {
    this.#taken += steps;
    if (this.#taken <= consulHttpLimits.filterStepsMax) return;
    throw new ConsulError(
      400,
      'The regular expressions of the filter take too long: simplify them',
    );
  }
}

function compiled(expression: Expression, fields: FilterFields, steps: Steps): Test {
  switch (expression.kind) {
    case 'match':
      return compiledMatch(expression, fields, steps);
    case 'not': {
      const test = compiled(expression.operand, fields, steps);
      return (value) => !test(value);
    }
    case 'and': {
      const tests = expression.operands.map((operand) => compiled(operand, fields, steps));
      return (value) => tests.every((test) => test(value));
    }
    case 'or': {
      const tests = expression.operands.map((operand) => compiled(operand, fields, steps));
      return (value) => tests.some((test) => test(value));
    }
    default:
      return expression satisfies never;
  }
}

const ofText = ['Equal', 'Not Equal', 'In', 'Not In', 'Matches', 'Not Matches'] as const;
const ofCollection = ['In', 'Not In', 'Is Empty', 'Is Not Empty'] as const;

const operators: Readonly<Record<FieldType['kind'], readonly MatchOperator[]>> = {
  text: ofText,
  integer: ['Equal', 'Not Equal'],
  boolean: ['Equal', 'Not Equal'],
  texts: ofCollection,
  map: ofCollection,
  struct: [],
  list: ['Is Empty', 'Is Not Empty'],
};

/** The operators that evaluate to true if the selected key is missing from a map. */
const negations: ReadonlySet<MatchOperator> = new Set([
  'Not Equal',
  'Not In',
  'Not Matches',
  'Is Empty',
]);

function compiledMatch(match: Match, fields: FilterFields, steps: Steps): Test {
  const { selector, operator } = match;
  const types: FieldType[] = [{ kind: 'struct', fields }];
  for (const [index, name] of selector.entries()) {
    const type = fieldOf(types.at(-1), name);
    if (type === undefined) {
      throw new Error(`Selector "${selector.slice(0, index + 1).join('.')}" is not valid`);
    }
    types.push(type);
  }
  const last = types.at(-1) as FieldType; // `types` is never empty.
  if (!operators[last.kind].includes(operator)) {
    throw new Error(`Invalid match operator "${operator}" for selector "${selector.join('.')}"`);
  }
  // Build the predicate from the innermost field outwards.
  return selector.reduceRight<Test>(
    (test, name, index) => reached(types[index] as FieldType, name, { test, operator }),
    leafTest(last, match, steps),
  );
}

function fieldOf(type: FieldType | undefined, name: string): FieldType | undefined {
  if (type?.kind === 'map') return type.value;
  if (type?.kind !== 'struct' && type?.kind !== 'list') return undefined;
  return Object.hasOwn(type.fields, name) ? type.fields[name] : undefined;
}

/** Returns a predicate that applies `test` to one field of an object. */
function reached(
  type: FieldType,
  name: string,
  { test, operator }: { readonly test: Test; readonly operator: MatchOperator },
): Test {
  const field: Test = (value) => test((value as Readonly<Record<string, unknown>> | null)?.[name]);
  if (type.kind === 'list') return (value) => itemsOf(value).some(field);
  if (type.kind !== 'map') return field;
  return (value) => (Object.hasOwn(value ?? {}, name) ? field(value) : negations.has(operator));
}

/** The items of a list. `null` counts as an empty list, as in Consul's responses. */
function itemsOf(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : [];
}

function leafTest(type: FieldType, match: Match, steps: Steps): Test {
  const { operator } = match;
  const test = positiveTest(type, match, steps);
  return operator.startsWith('Not ') || operator === 'Is Not Empty'
    ? (value) => !test(value)
    : test;
}

/** Returns the predicate for a comparison, but ignores any `Not` in the operator. The caller applies the negation. */
function positiveTest({ kind }: FieldType, match: Match, steps: Steps): Test {
  const { operator, value: wanted } = match;
  if (operator === 'Is Empty' || operator === 'Is Not Empty') {
    return (value) => Object.keys(value ?? {}).length === 0;
  }
  if (operator === 'Matches' || operator === 'Not Matches') return regularTest(wanted, steps);
  if (operator === 'In' || operator === 'Not In') {
    if (kind === 'map') return (value) => Object.hasOwn(value ?? {}, wanted);
    if (kind === 'texts') return (value) => itemsOf(value).includes(wanted);
    return (value) => textOf(value).includes(wanted);
  }
  if (kind === 'text') return (value) => textOf(value) === wanted;
  const converted = kind === 'integer' ? integerOf(wanted) : booleanOf(wanted);
  if (converted !== undefined && wanted !== '') return (value) => value === converted;
  const parser = kind === 'integer' ? 'ParseInt' : 'ParseBool';
  const reason = `strconv.${parser}: parsing "${wanted}": invalid syntax`;
  const selector = match.selector.join('.');
  throw new Error(`Failed to coerce value "${wanted}" for selector "${selector}": ${reason}`);
}

function textOf(value: unknown): string {
  return typeof value === 'string' ? value : '';
}

function integerOf(text: string): number | undefined {
  return /^(?:[+-]?\d+|0x[\da-f]+)$/i.test(text) ? Number(text) : undefined;
}

/** Returns a predicate for a regular expression. Results are cached, because the same values occur many times. */
function regularTest(expression: string, steps: Steps): Test {
  steps.take(compilingSteps(expression));
  const pattern = compiledPattern(expression);
  const size = pattern.programSize();
  const verdicts = new Map<string, boolean>();
  return (value) => {
    const text = textOf(value);
    return verdicts.getOrInsertComputed(text, () => {
      steps.take(size * (text.length + 1));
      return pattern.matcher(text).find();
    });
  };
}

function compiledPattern(expression: string): ReturnType<typeof compileMatch> {
  try {
    return compileMatch(expression);
  } catch (error) {
    const reason = errorMessage(error);
    throw new Error(`Failed to compile regular expression "${expression}": ${reason}`, {
      cause: error,
    });
  }
}
