/** Consul's filter expressions: what they select, and how wrong ones are refused. */

import { describe, expect, it } from 'vitest';

import { consulHttpLimits } from '../../../../../src/ports/consul-http/consul-http-limits.ts';
import { compileFilter } from '../../../../../src/ports/consul-http/filter/compile-filter.ts';
import { filterFields } from '../../../../../src/ports/consul-http/filter/filter-fields.ts';

const web = {
  Node: { Node: 'n1', Address: '10.0.0.1', Meta: { rack: 'r1' } },
  Service: {
    ID: 'web-1',
    Service: 'web',
    Tags: ['v1', 'blue green'],
    Meta: { version: '1.10.0', 'a.b': 'dotted', odd: 'say "hi"\\n' },
    Port: 8080,
    Weights: { Passing: 10, Warning: 1 },
    TaggedAddresses: { wan: { Address: '198.51.100.7', Port: 80 } },
    EnableTagOverride: false,
  },
  Checks: [
    { CheckID: 'serfHealth', Status: 'passing', ServiceTags: [] },
    { CheckID: 'http', Status: 'critical', ServiceTags: ['v1'] },
  ],
};
const bare = {
  Node: { Node: 'n2', Address: '10.0.0.2', Meta: {} },
  Service: { ID: 'bare', Service: 'bare', Tags: null, Meta: null, Port: 1, Weights: {} },
  Checks: [],
};

const matches = (expression: string): readonly string[] =>
  [web, bare]
    .filter(compileFilter(expression, filterFields.entry))
    .map(({ Service }) => Service.ID);

describe('a filter', () => {
  it.each([
    ['Service.Service == web', ['web-1']],
    ['Service.Service == "web"', ['web-1']],
    ['Service.Service==`web`', ['web-1']],
    ['Service.Service != web', ['bare']],
    ['  Service.Port == 8080  ', ['web-1']],
    ['Service.Port == "0x1F90"', ['web-1']],
    ['Service.Weights.Passing != 10', ['bare']],
    ['Service.EnableTagOverride == false', ['web-1']],
    ['v1 in Service.Tags', ['web-1']],
    ['"blue green" in Service.Tags', ['web-1']],
    ['Service.Tags contains v1', ['web-1']],
    ['Service.Tags not contains v1', ['bare']],
    ['v1 not in Service.Tags', ['bare']],
    ['Service.Tags is empty', ['bare']],
    ['Service.Meta is not empty', ['web-1']],
    ['version in Service.Meta', ['web-1']],
    ['Service.Meta.version == "1.10.0"', ['web-1']],
    ['Service.Meta["a.b"] == dotted', ['web-1']],
    ['Service.Meta[ `a.b` ] == dotted', ['web-1']],
    ['Service.Meta.odd == `say "hi"\\n`', ['web-1']],
    ['Service.Service == "\\u0077\\x65b"', ['web-1']],
    ['Service.Meta.version matches "^1\\\\.1\\\\d"', ['web-1']],
    ['Service.Meta.version not matches `^1\\.`', ['bare']],
    // Consul 1.8.7 has an absent key match every expression.
    ['Service.Meta.absent matches x', []],
    ['Service.Meta.absent == x', []],
    ['Service.Meta.absent != x', ['web-1', 'bare']],
    ['Service.Meta.constructor != x', ['web-1', 'bare']],
    ['Service.TaggedAddresses.wan.Port == 80', ['web-1']],
    ['eb in Service.Service', ['web-1']],
    ['Node.Meta.rack == r1 or Service.Port == 1', ['web-1', 'bare']],
    ['Checks.Status == critical', ['web-1']],
    ['Checks.Status != critical', ['web-1']],
    ['not Checks.Status == critical', ['bare']],
    ['Checks is empty', ['bare']],
    ['v1 in Checks.ServiceTags', ['web-1']],
    ['Service.Port == 1 or Service.Port == 8080 and Service.Service == bare', ['bare']],
    ['(Service.Port == 1 or Service.Port == 8080) and Service.Service == web', ['web-1']],
    ['not not (not (Service.Port == 1))', ['web-1']],
    ['not in Service.Tags', []],
  ])('%s selects %j', (expression, expected) => {
    expect(matches(expression)).toEqual(expected);
  });

  it.each([
    ['Bogus == x', 'Selector "Bogus" is not valid'],
    ['Service.constructor == x', 'Selector "Service.constructor" is not valid'],
    ['Service.Tags.x == x', 'Selector "Service.Tags.x" is not valid'],
    ['Service == x', 'Invalid match operator "Equal" for selector "Service"'],
    ['Service.Port matches 1', 'Invalid match operator "Matches" for selector "Service.Port"'],
    [
      'Service.Port == high',
      'Failed to coerce value "high" for selector "Service.Port": strconv.ParseInt: parsing "high": invalid syntax',
    ],
    [
      'Service.Service matches "("',
      /^Failed to compile regular expression "\(": error parsing regexp: missing closing \): `\(`/,
    ],
    ['Service.Service matches "(a{100}){100}"', /too large/],
    ['(Service.Port == 1', '1:19 (18): rule "grouping": Unmatched parentheses'],
    ['Service.Meta[x] == 1', '1:14 (13): rule "index": Invalid index'],
    ['Service.Meta["x" == 1', '1:17 (16): rule "index": Unclosed index expression'],
    ['Service.Service == "web', '1:20 (19): rule "string": Unterminated string literal'],
    ['Service.Port == 80x', '1:19 (18): rule "number": Invalid number literal'],
    ['Service.Port == 1 and\n', '2:1 (22): no match found, expected: a selector or a value'],
    ['Service.Port ==', '1:16 (15): no match found, expected: a value'],
    ['Service.Port', '1:13 (12): no match found, expected: an operator'],
    ['Service.Port == 1 xor x', '1:19 (18): no match found, expected: "and", "or" or the end'],
    [`${'('.repeat(1_000)}x`, /^More than 64 parentheses/],
    [`${'not '.repeat(1_000)}x`, /^More than 64 parentheses/],
  ])('$0 is refused', (expression, reason) => {
    const compile = () => compileFilter(expression, filterFields.entry);
    expect(compile).toThrow(expect.objectContaining({ status: 500 }) as Error);
    const prefix = 'Failed to create boolean expression evaluator: ';
    const { message } = errorOf(compile);
    expect(message.startsWith(prefix)).toBe(true);
    expect(message.slice(prefix.length)).toMatch(reason);
  });

  it('is refused if it is too long', () => {
    const expression = `Service.Service == "${'x'.repeat(consulHttpLimits.filterLengthMax)}"`;
    expect(() => matches(expression)).toThrow('The filter has more than 4096 characters');
  });

  it.each(['[B-\u{1E942}]', String.raw`[--\x{1E942}]`])(
    'is refused before RE2 looks up the other case of all characters of %s, many times',
    (range) => {
      const filter = (times: number) => `Output matches \`(?i)${range.repeat(times)}\``;
      expect(compileFilter(filter(1), filterFields.check)({ Output: 'c' })).toBe(true);
      expect(() => compileFilter(filter(200), filterFields.check)).toThrow('simplify them');
    },
  );

  it('gives up an expression that would take too long', () => {
    const test = compileFilter('Output matches "(a|b|ab)*c"', filterFields.check);
    const outputs = Array.from({ length: 2_000 }, (_, index) => ({
      Output: `${index}${'ab'.repeat(2_000)}`,
    }));
    expect(() => outputs.filter(test)).toThrow('simplify them');
  });
});

function errorOf(call: () => unknown): Error {
  try {
    call();
  } catch (error) {
    return error as Error;
  }
  throw new Error('nothing was thrown');
}
