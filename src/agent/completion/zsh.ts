import type { CompletedFlag, CompletedSubcommand } from './command-table.ts';

/** Returns the completion script. Zsh can `source` it after `compinit`, or load it from `fpath` as `_folkmoot`. */
export function zshCompletion(subcommands: readonly CompletedSubcommand[]): string {
  const list = subcommands.map(({ name, summary }) => `    ${quoted(`${name}:${summary}`)}`);
  return `#compdef folkmoot
_folkmoot() {
  local -a subcommands
  subcommands=(
${list.join('\n')}
    'help:Show a command in full.'
  )
  if ((CURRENT == 2)); then
    _describe 'command' subcommands
    return
  fi
  local subcommand=$words[2]
  shift words
  ((CURRENT--))
  case $subcommand in
${subcommands.map(subcommandCase).join('\n')}
    help) _describe 'command' subcommands ;;
  esac
}
if [[ $funcstack[1] == _folkmoot ]]; then _folkmoot "$@"; else compdef _folkmoot folkmoot; fi
`;
}

function subcommandCase({ name, flags, positionals }: CompletedSubcommand): string {
  const specs = flags.flatMap(flagSpecs);
  specs.push(positionals.length === 0 ? "'*: :'" : `'*: :(${positionals.join(' ')})'`);
  return `    ${name})\n      _arguments ${specs.join(' \\\n        ')}\n      ;;`;
}

/** Describes a flag to zsh twice: with one dash and with two. */
function flagSpecs({ name, summary, value }: CompletedFlag): string[] {
  const text = summary.replaceAll(/[[\]:\\]/g, String.raw`\$&`);
  const action = value === 'any' ? ' ' : value === 'file' ? '_files' : `(${listed(value)})`;
  return ['-', '--'].map((dashes) => {
    const flag = `${dashes}${name}`;
    return value === 'none'
      ? quoted(`*${flag}[${text}]`)
      : quoted(`*${flag}=[${text}]:${name}:${action}`);
  });
}

function listed(value: 'none' | readonly string[]): string {
  return value === 'none' ? '' : value.join(' ');
}

function quoted(text: string): string {
  return `'${text.replaceAll("'", String.raw`'\''`)}'`;
}
