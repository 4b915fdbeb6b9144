/** Regular expressions of strangers, and the small languages of event filters, handlers and durations. */

import { parseGoDuration } from '../../../src/options/go-duration.ts';
import { parseAgentFlags } from '../../../src/agent/config/agent-flags.ts';
import { parseHandlerScripts } from '../../../src/agent/handlers/handler-script.ts';
import { compileMatch } from '../../../src/checks/body-match.ts';
import { FolkmootError } from '../../../src/model/error.ts';
import { parseEventFilters } from '../../../src/ports/rpc/event-filter.ts';
import { codec } from '../../../src/wire/codec.ts';
import { isUsableExpression } from '../../../src/wire/filters.ts';
import { assertThat, words } from '../fuzz-target.ts';
import type { FuzzTarget } from '../fuzz-target.ts';

const decoder = new TextDecoder();
const subject = 'a'.repeat(256) + 'web-1.north.example'.repeat(13);
const me = { name: 'node-a', tags: new Map([['role', subject]]) };

export const target: FuzzTarget = {
  name: 'expression',
  bytesMax: 300,
  dictionary: words(
    '(',
    ')',
    '(?:',
    '(?i)',
    '(?P<a>',
    '[',
    ']',
    '[^',
    '{2}',
    '{1,}',
    '{1000}',
    '{0,500}',
    '*',
    '+',
    '?',
    '|',
    '.',
    '^',
    '$',
    '\\b',
    '\\pL',
    '\\p{Greek}',
    '\\d',
    '\\Q',
    '\\x{10ffff}',
    'a',
    '(a*)*',
    '(a|a)*',
    '((a{9}){9}){9}',
    'user:',
    'query:',
    'member-join',
    ',',
    '*=',
    '=',
    '-tag',
    '1h',
    '1m30s',
    '250ms',
    '.5s',
    '1.',
    'µs',
    '-',
    '[[:alpha:]]',
    'x*',
    '(?s:.)',
  ),
  seeds: () =>
    words(
      'web',
      '^web-[0-9]+$',
      '(a|b)*c',
      'a{1,50}b',
      '(?i)WEB',
      '[^x]{20}',
      '\\bnorth\\b',
      'user:deploy,query:load',
      '*',
      'member-join,member-leave=echo x',
      '1h30m5.5s',
      '-tag=a=b',
    ),
  run(input) {
    const text = decoder.decode(input);
    isUsableExpression(text);
    const filter = { kind: 'tag', tag: 'role', expression: text } as const;
    codec.matchesFilters([codec.encodeFilter(filter)], me);
    parseEventFilters(text);
    const duration = parseGoDuration(text);
    assertThat(duration === undefined || !Number.isNaN(duration), 'a duration that is no number');
    told(() => parseHandlerScripts([text]));
    told(() => parseAgentFlags(text.split(' ')));
    try {
      compileMatch(text);
    } catch {
      // The option of a check that is refused, for whatever reason.
    }
  },
};

/** What an operator wrote is refused with a code, or taken. */
function told(read: () => unknown): void {
  try {
    read();
  } catch (error) {
    assertThat(FolkmootError.is(error), String(error));
  }
}
