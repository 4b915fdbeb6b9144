import { execFileSync } from 'node:child_process';

import { expect, it } from 'vitest';

import { shellQuoted } from '../../../src/utils/shell-quoted.ts';

const words = [
  'web-1',
  '',
  ' ',
  "it's",
  String.raw`a\'b\\`,
  '$HOME `id` *;!',
  'größe',
  "a\nb'1\\n",
  'a\u202Eb',
];

it('a shell reads each quoted word as it was', () => {
  const command = `printf '%s\\0' ${words.map(shellQuoted).join(' ')}`;
  expect(execFileSync('bash', ['-c', command], { encoding: 'utf8' }).split('\0')).toEqual([
    ...words,
    '',
  ]);
});

it('a plain word gets no quotes, and no word has an invisible character', () => {
  expect(shellQuoted('web-1.eu')).toBe('web-1.eu');
  expect(words.map(shellQuoted).join(' ')).not.toMatch(/\p{C}/u);
});
