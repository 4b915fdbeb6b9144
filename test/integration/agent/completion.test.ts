/** The completion scripts in the shells that they are for, where these are installed: bash, zsh, fish. */
// @module-tag long

import { execFile, spawnSync } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { runProgram } from '../../../src/agent/program.ts';
import { makeFolder, removeFolder } from '../../support/machine/temporary-folder.ts';
import { noHost } from '../../support/commands/cli.ts';

const run = promisify(execFile);
const shells = ['bash', 'zsh', 'fish'] as const;
type Shell = (typeof shells)[number];

/** What is offered for a line, in alphabetical order. */
const offers: Readonly<Record<string, readonly string[]>> = {
  'folkmoot reach': ['reachability'],
  'folkmoot hel': ['help'],
  'folkmoot members --det': ['--detailed'],
  'folkmoot members -det': ['-detailed'],
  'folkmoot members -format j': ['json'],
  'folkmoot members --format ': ['json', 'text'],
  'folkmoot completion z': ['zsh'],
  'folkmoot help key': ['keygen', 'keys'],
  'folkmoot agent -snap': ['-snapshot'],
  'folkmoot agent -config-file fil': ['file.json'],
  'folkmoot query -timeout 2s -no': ['-no-ack', '-node'],
  // The subcommand is the first word, whatever comes after it.
  'folkmoot event leave -coal': ['-coalesce'],
  'folkmoot event members -deta': [],
  'folkmoot event fil': [],
};
const lines = Object.keys(offers);

let folder = '';

beforeAll(async () => {
  folder = makeFolder();
  await writeFile(join(folder, 'file.json'), '{}');
  for (const shell of shells) {
    let script = '';
    const host = { ...noHost, out: (text: string | Uint8Array) => (script += String(text)) };
    const exitCode = await runProgram(['completion', shell], host);
    if (exitCode !== 0) throw new Error(`completion ${shell}: exit code ${exitCode}`);
    await writeFile(join(folder, shell), script);
  }
});

afterAll(() => removeFolder(folder));

/** What each shell offers for each line, after a line `## LINE`. */
const asking: Readonly<Record<Shell, () => readonly string[]>> = {
  bash: () => [
    '-c',
    // The bash 3.2 of macOS lacks these builtins.
    `enable -n mapfile readarray compopt 2>/dev/null
    source ./bash
    for line in "$@"; do
      echo "## $line"
      read -ra COMP_WORDS <<<"$line"
      [[ $line == *' ' ]] && COMP_WORDS+=('')
      COMP_CWORD=$((\${#COMP_WORDS[@]} - 1))
      _folkmoot
      printf '%s\\n' "\${COMPREPLY[@]}"
    done`,
    'bash',
    ...lines,
  ],
  zsh: () => [
    '-f',
    fileURLToPath(new URL('../../support/commands/zsh-completion.zsh', import.meta.url)),
    ...lines,
  ],
  fish: () => [
    '--no-config',
    '-c',
    'source ./fish; for line in $argv; echo "## $line"; complete -C $line; end',
    ...lines,
  ],
};

async function offeredBy(shell: Shell): Promise<Readonly<Record<string, readonly string[]>>> {
  const env = {
    ...process.env,
    HOME: folder,
    TERM: 'dumb',
    FOLKMOOT_COMPLETION: join(folder, shell),
    OFFERS: join(folder, 'offers'),
  };
  const { stdout } = await run(shell, asking[shell](), { cwd: folder, env, timeout: 90_000 });
  const sections = stdout.split(/^## /m).slice(1);
  return Object.fromEntries(
    sections.map((section) => {
      const [line = '', ...found] = section.split('\n');
      // fish says behind a tab what each is for.
      const words = found.map((word) => word.split('\t', 1)[0]?.trim() ?? '');
      return [line, words.filter((word) => word !== '').toSorted()] as const;
    }),
  );
}

describe.concurrent('completion', () => {
  for (const shell of shells) {
    const isThere = spawnSync(shell, ['--version']).error === undefined;
    it.runIf(isThere)(`offers subcommands, flags, values and files in ${shell}`, async () => {
      expect(await offeredBy(shell)).toEqual(offers);
    });
  }

  it('completes after `=`, which bash treats as a separate word', async () => {
    const ask =
      'source ./bash; COMP_WORDS=(folkmoot query -format = j); COMP_CWORD=4; _folkmoot; echo "${COMPREPLY[@]}"';
    const { stdout } = await run('bash', ['-c', ask], { cwd: folder });
    expect(stdout).toBe('json\n');
  });
});
