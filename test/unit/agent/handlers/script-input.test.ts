/** The environment and the standard input that an event handler gets. */

import { describe, expect, it } from 'vitest';

import {
  eventText,
  scriptEnvironment,
  scriptInput,
} from '../../../../src/agent/handlers/script-input.ts';
import { memberOf, queryOf, userEventOf } from '../../../support/agents/handler-events.ts';

const self = { name: 'ourname', tags: new Map([['role', 'ourrole']]) };
const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString();

describe('the environment', () => {
  it('has the event, the node and its tags, which override inherited variables', () => {
    const tags = new Map([
      ['role', 'ourrole'],
      ['dc', 'east-aws'],
      ['bad-tag', 'bad'],
    ]);
    const inherited = { PATH: '/bin', SERF_EVENT: 'old' };
    const event = { kind: 'member-join', members: [memberOf({ name: 'foo' })] } as const;
    expect(scriptEnvironment(event, { name: 'ourname', tags }, inherited)).toEqual({
      PATH: '/bin',
      SERF_EVENT: 'member-join',
      SERF_SELF_NAME: 'ourname',
      SERF_SELF_ROLE: 'ourrole',
      SERF_TAG_ROLE: 'ourrole',
      SERF_TAG_DC: 'east-aws',
      SERF_TAG_BAD_TAG: 'bad',
    });
  });

  it('has an empty role for a node without one', () => {
    const bare = { name: 'x', tags: new Map<string, string>() };
    expect(scriptEnvironment(userEventOf({ name: 'e' }), bare, {})).toEqual({
      SERF_EVENT: 'user',
      SERF_SELF_NAME: 'x',
      SERF_SELF_ROLE: '',
      SERF_USER_EVENT: 'e',
      SERF_USER_LTIME: '1',
    });
  });

  it('names a query and its time', () => {
    expect(scriptEnvironment(queryOf({ name: 'uptime', time: 42 }), self, {})).toMatchObject({
      SERF_EVENT: 'query',
      SERF_QUERY_NAME: 'uptime',
      SERF_QUERY_LTIME: '42',
    });
  });

  it.each([
    ['dc', 'DC'],
    ['a.b c', 'A_B_C'],
    ['9', '9'],
    ['naïve', 'NA_VE'],
    ['ß', '_'],
    ['😀x', '_X'],
    ['__proto__', '__PROTO__'],
  ])('calls the tag “%s” SERF_TAG_%s, as Go does', (tag, variable) => {
    const environment = scriptEnvironment(
      queryOf({ name: 'q' }),
      { name: 'n', tags: new Map([[tag, 'value']]) },
      {},
    );
    expect(environment[`SERF_TAG_${variable}`]).toBe('value');
  });
});

describe('the input', () => {
  // Go: TestScriptEventHandler
  it('has a line for each member: name, IP, role and tags, parted by tabs', () => {
    const members = [
      memberOf({ name: 'foo', ip: '1.2.3.4', tags: { role: 'bar', foo: 'bar' } }),
      memberOf({ name: 'bare', ip: '::1' }),
      memberOf({ name: 'mapped', ip: '::ffff:10.0.0.1' }),
    ];
    expect(text(scriptInput({ kind: 'member-failed', members }))).toBe(
      'foo\t1.2.3.4\tbar\tfoo=bar,role=bar\nbare\t::1\t\t\nmapped\t10.0.0.1\t\t\n',
    );
  });

  it('shows tabs and line ends in names and tags as \\t and \\n, so that a line stays a line', () => {
    const member = memberOf({ name: 'a\tb', tags: { role: 'c\nd' } });
    expect(text(scriptInput({ kind: 'member-join', members: [member] }))).toBe(
      'a\\tb\t127.0.0.1\tc\\nd\trole=c\\nd\n',
    );
  });

  it.each([
    ['foobar', 'foobar\n'],
    ['foobar\n', 'foobar\n'],
    ['a\nb', 'a\nb\n'],
    ['', ''],
  ])('is the payload %j, with a line end unless it is empty: %j', (payload, input) => {
    expect(text(scriptInput(userEventOf({ name: 'e', payload })))).toBe(input);
    expect(text(scriptInput(queryOf({ name: 'q', payload })))).toBe(input);
  });

  it('leaves bytes that are not text as they are', () => {
    const event = { ...userEventOf({ name: 'e' }), payload: Uint8Array.of(0, 255, 128) };
    expect([...scriptInput(event)]).toEqual([0, 255, 128, 10]);
  });
});

it('events have the same names as in Serf’s log', () => {
  expect(eventText({ kind: 'member-join', members: [] })).toBe('member-join');
  expect(eventText(userEventOf({ name: 'x' }))).toBe('user-event: x');
  expect(eventText(queryOf({ name: 'x' }))).toBe('query: x');
});
