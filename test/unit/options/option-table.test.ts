import { describe, expect, it } from 'vitest';

import { commentsOf, describe as describeField } from '../../../scripts/tables/comments.ts';
import { numberText } from '../../../scripts/tables/numbers.ts';
import { FolkmootError } from '../../../src/model/error.ts';
import { problemOf } from '../../../src/options/option-error.ts';
import {
  boolean,
  duration,
  feature,
  hidden,
  integer,
  listOf,
  matching,
  nullable,
  optional,
  orDefault,
  parseOptions,
  readOptions,
  shareOf,
  string,
  wholeNumber,
} from '../../../src/options/option-table.ts';
import type { OptionTable } from '../../../src/options/option-table.ts';
import { nodeOptions } from '../../../src/node/options/node-options.ts';
import { registryOptions } from '../../../src/registry/options/registry-options.ts';

const table = {
  waitMs: duration(500, { min: 1, max: 1_000 }),
  port: { parse: optional(wholeNumber({ min: 1 })) },
  retry: { parse: feature({ count: integer(3, { min: 0 }), jitter: boolean(true) }) },
};

function refusal(input: object): FolkmootError {
  try {
    parseOptions(table, input);
  } catch (error) {
    if (FolkmootError.is(error)) return error;
    throw error;
  }
  throw new Error('The options were accepted.');
}

describe('a table of options', () => {
  it('fills in a default for undefined and null, but not for 0 or false', () => {
    expect(parseOptions(table, { waitMs: null, retry: true })).toStrictEqual({
      waitMs: 500,
      port: undefined,
      retry: { count: 3, jitter: true },
    });
    const retry = { count: 0, jitter: false };
    expect(parseOptions(table, { retry }).retry).toEqual(retry);
  });

  it('refuses null for an option without a default', () => {
    expect(refusal({ port: null }).details).toEqual({ option: 'port', value: null });
  });

  it('names a nested option by its path', () => {
    expect(refusal({ retry: { count: -1 } }).message).toBe(
      'Option retry.count is not valid: -1. Give a whole number of at least 0.',
    );
    expect(refusal({ retry: { cuont: 1 } }).message).toBe(
      "There is no option retry.cuont. Did you mean 'count'?",
    );
  });

  it('ignores the options of other tables when it is only read', () => {
    expect(readOptions(table, { other: 1 })).not.toHaveProperty('other');
  });

  it('is checked against its interface by the compiler', () => {
    type Table = OptionTable<{ readonly waitMs?: number }>;
    const tables: Table[] = [
      { waitMs: table.waitMs },
      // @ts-expect-error A row is missing.
      {},
      // @ts-expect-error The interface has no such field.
      { waitMs: table.waitMs, port: table.port },
      // @ts-expect-error The default has the wrong type.
      { waitMs: boolean(true) },
    ];
    expect(tables[0]?.waitMs.initial).toBe(500);
  });
});

describe('the error for an invalid option', () => {
  it('carries the problem as data, beside its details', () => {
    const error = refusal({ waitMs: 0 });
    expect(error.details).toEqual({ option: 'waitMs', value: 0 });
    expect(problemOf(error)).toEqual({
      option: 'waitMs',
      value: 0,
      remedy: 'Give a whole number from 1 to 1000.',
      range: { min: 1, max: 1_000 },
    });
  });

  it.each([NaN, 5n, { secret: 1 }])('has a problem that JSON can carry, for %s', (port) => {
    const problem = problemOf(refusal({ port }));
    expect(problem?.option).toBe('port');
    expect(JSON.parse(JSON.stringify(problem))).toEqual(problem);
    expect(JSON.stringify(problem)).not.toContain('secret');
  });
});

it.each<[string, string, OptionTable]>([
  ['NodeOptions', 'node/options/node-options.ts', nodeOptions],
  ['RegistryOptions', 'registry/options/registry-options.ts', registryOptions],
])('the comments of %s state the same numbers as its table', (type, path, rows) => {
  const comments = commentsOf(path, type);
  for (const [name, { initial }] of Object.entries(rows)) {
    if (typeof initial !== 'number') continue;
    const spellings = [initial.toLocaleString('en'), numberText(name, initial)];
    expect(spellings, name).toContain(describeField(comments, name).initial);
  }
});

describe('the parsers of rows', () => {
  const list = listOf(string(), 'Give a list.', { max: 2, show: hidden });
  const digit = matching(/^\d$/, 'Give a digit.');

  it.each([
    [orDefault('a', string()), undefined, 'a'],
    [nullable(string()), null, undefined],
    [shareOf('all'), 0, 0],
    [shareOf('all'), 1, 1],
    [digit, '1', '1'],
    [list, ['a', 'b'], ['a', 'b']],
  ])('accept a value (%#)', (parse, value, result) => {
    expect(parse('x', value)).toEqual(result);
  });

  it.each([
    ['x is not valid: null', orDefault('a', string()), null],
    ['x is not valid: 0', nullable(string()), 0],
    ['x is not valid: 1.1', shareOf('all'), 1.1],
    ["x is not valid: '1'", shareOf('all'), '1'],
    ['x is not valid: 1', digit, 1],
    ['x[1] is not valid: 2', list, ['a', 2]],
    ["x is not valid: '(hidden)'", list, ['a', 'b', 'c']],
  ])('say that %s', (text, parse, value) => {
    expect(() => parse('x', value)).toThrow(text);
  });
});
