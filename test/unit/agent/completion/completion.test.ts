import { describe, expect, it } from 'vitest';

import { runProgram } from '../../../../src/agent/program.ts';
import { noHost } from '../../../support/commands/cli.ts';

describe('completion', () => {
  it.each(['zsh', 'fish'])('names every subcommand and its flags for %s', async (shell) => {
    const script = await completionOf(shell);
    for (const word of ['members', 'completion', 'relay-factor', 'event-handler', 'rpc-addr']) {
      expect(script).toContain(word);
    }
    // What is quoted is closed again.
    const bare = script.replaceAll(String.raw`'\''`, '').replaceAll(String.raw`\'`, '');
    for (const line of bare.split('\n')) expect(line.split("'").length % 2, line).toBe(1);
  });

  it('hides the opposites of switches, which only spell `=false`', async () => {
    expect(await completionOf('fish')).not.toContain('no-coalesce');
  });

  it.each(['', ' tcsh', ' bash zsh'])(
    'refuses anything but one known shell: `completion%s`',
    async (rest) => {
      let err = '';
      const host = {
        ...noHost,
        err: (text: string) => {
          err += text;
        },
      };
      expect(await runProgram(`completion${rest}`.split(' '), host)).toBe(1);
      expect(err).toContain('Say which shell: bash, zsh or fish.');
    },
  );
});

async function completionOf(shell: string): Promise<string> {
  let script = '';
  const host = {
    ...noHost,
    out: (text: string | Uint8Array) => {
      script += String(text);
    },
  };
  expect(await runProgram(['completion', shell], host)).toBe(0);
  return script;
}
