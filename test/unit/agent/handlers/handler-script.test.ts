/** Specifications of event handlers, as Serf reads them. */

import { describe, expect, it } from 'vitest';

import { filterText, parseHandlerScripts } from '../../../../src/agent/handlers/handler-script.ts';
import { matchesEvent } from '../../../../src/ports/rpc/event-filter.ts';
import type { FilteredEvent } from '../../../../src/ports/rpc/event-filter.ts';

/** Each handler as `kind:name script`. */
function parsed(...specs: readonly string[]): readonly string[] {
  return parseHandlerScripts(specs).map(({ filter, script }) => `${filterText(filter)} ${script}`);
}

describe('a specification', () => {
  // Go: TestParseEventScript, TestParseEventFilter
  // Differs from TestParseEventScript: An unknown filter is refused when the specification is read,
  // not when the agent starts.
  it.each([
    ['script.sh', ['*: script.sh']],
    ['=script.sh', ['*: script.sh']],
    ['*=script.sh', ['*: script.sh']],
    ['member-join=script.sh', ['member-join: script.sh']],
    ['member-reap,member-failed=script.sh', ['member-reap: script.sh', 'member-failed: script.sh']],
    ['user:deploy=script.sh', ['user:deploy script.sh']],
    [
      'member-join,user:blah,member-leave,query:tubez=script.sh',
      [
        'member-join: script.sh',
        'user:blah script.sh',
        'member-leave: script.sh',
        'query:tubez script.sh',
      ],
    ],
    ['query:load=script.sh', ['query:load script.sh']],
    ['query=script.sh', ['query: script.sh']],
    ['user:=script.sh', ['user: script.sh']],
    ['user:a:b=script.sh', ['user:a:b script.sh']],
    ['user=A=1 run --x=y', ['user: A=1 run --x=y']],
    ['*,user=script.sh', ['*: script.sh', 'user: script.sh']],
  ])('%s is read', (spec, handlers) => {
    expect(parsed(spec)).toEqual(handlers);
  });

  // Go: TestConfigEventScripts
  it('can be one of several, which keep their order', () => {
    expect(parsed('b.sh', 'user=a.sh')).toEqual(['*: b.sh', 'user: a.sh']);
  });

  // Go: TestEventScriptValid, TestParseEventScript
  it.each(['User', 'member', 'Query', 'foo', 'member-join:x', ' ', 'user,', ',user'])(
    'with the filter %j is refused, with what to write instead',
    (filter) => {
      expect(() => parsed(`${filter}=bar.sh`)).toThrow(
        expect.objectContaining({
          code: 'ERR_OPTION',
          message: expect.stringMatching(
            /^Invalid event script: Event '.*' invoking 'bar\.sh'\. Write \[filter/,
          ) as string,
        }),
      );
    },
  );

  // Go: TestEventScriptValid
  it.each([
    'member-join',
    'member-leave',
    'member-failed',
    'member-update',
    'member-reap',
    'user',
    'query',
    '*',
  ])('may have the filter %s', (filter) => {
    expect(parsed(`${filter}=s`)).toEqual([`${filter}: s`]);
  });
});

describe('a handler', () => {
  const deploy: FilteredEvent = { kind: 'user', name: 'deploy' };
  const cases: readonly [string, FilteredEvent, boolean][] = [
    ['*', { kind: 'member-join' }, true],
    ['user', { kind: 'member-join' }, false],
    ['user:deploy', deploy, true],
    ['user:deploy', { kind: 'user', name: 'restart' }, false],
    ['member-join', { kind: 'member-join' }, true],
    ['member-join', { kind: 'member-leave' }, false],
    ['member-reap', { kind: 'member-reap' }, true],
    ['query:deploy', { kind: 'query', name: 'deploy' }, true],
    ['query:uptime', { kind: 'query', name: 'deploy' }, false],
    ['query', { kind: 'query', name: 'deploy' }, true],
    ['query:deploy', deploy, false],
  ];
  // Go: TestEventScriptInvoke
  it.each(cases)('for %s runs on %o: %s', (filter, event, isRun) => {
    const handlers = parseHandlerScripts([`${filter}=script.sh`]);
    expect(handlers.some((handler) => matchesEvent([handler.filter], event))).toBe(isRun);
  });
});
