import type { CompletedFlag, CompletedSubcommand } from './command-table.ts';

/** Returns the completion script. Fish can `source` it, or load it from the completions folder. */
export function fishCompletion(subcommands: readonly CompletedSubcommand[]): string {
  const names = subcommands.map(({ name }) => name).join(' ');
  const lines = [
    '# fish completion for folkmoot',
    ...isSubcommand,
    'complete -c folkmoot -f',
    ...subcommands.map(
      ({ name, summary }) =>
        `complete -c folkmoot -n __folkmoot_subcommand -a ${name} -d ${quoted(summary)}`,
    ),
    "complete -c folkmoot -n __folkmoot_subcommand -a help -d 'Show a command in full.'",
    `complete -c folkmoot -n '__folkmoot_subcommand help' -a ${quoted(names)}`,
    ...subcommands.flatMap(subcommandLines),
  ];
  return `${lines.join('\n')}\n`;
}

/**
 * A fish function that tests whether the user has typed the given subcommand. Without an argument, it succeeds if the
 * command line has no subcommand yet.
 */
const isSubcommand = [
  'function __folkmoot_subcommand',
  '  set -l words (commandline -opc)',
  '  test (count $words) -ge 2; or begin; test -z "$argv"; return; end',
  '  test "$words[2]" = "$argv"',
  'end',
];

function subcommandLines({ name, flags, positionals }: CompletedSubcommand): string[] {
  const seen = `complete -c folkmoot -n '__folkmoot_subcommand ${name}'`;
  const lines = flags.flatMap((flag) =>
    ['-o', '-l'].map((kind) => `${seen} ${kind} ${flag.name}${flagEnd(flag)}`),
  );
  if (positionals.length > 0) lines.push(`${seen} -a ${quoted(positionals.join(' '))}`);
  return lines;
}

function flagEnd({ summary, value }: CompletedFlag): string {
  const text = ` -d ${quoted(summary)}`;
  if (value === 'none') return text;
  if (value === 'any') return ` -x${text}`;
  return value === 'file' ? ` -r -F${text}` : ` -x -a ${quoted(value.join(' '))}${text}`;
}

function quoted(text: string): string {
  return `'${text.replaceAll(/['\\]/g, String.raw`\$&`)}'`;
}
