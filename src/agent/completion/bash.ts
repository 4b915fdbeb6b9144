import type { CompletedFlag, CompletedSubcommand } from './command-table.ts';

/** Returns the completion script. Bash can `source` it, or load it through the bash-completion package. */
export function bashCompletion(subcommands: readonly CompletedSubcommand[]): string {
  return `# bash completion for folkmoot
# The bash 3.2 of macOS has no mapfile.
_folkmoot_offer() {
  local word
  while IFS= read -r word; do COMPREPLY+=("$word"); done <<<"$(compgen "$@" -- "$cur")"
  [[ \${COMPREPLY[0]} ]] || COMPREPLY=()
}
_folkmoot() {
  local cur=\${COMP_WORDS[COMP_CWORD]} prev=\${COMP_WORDS[COMP_CWORD-1]} subcommand=\${COMP_WORDS[1]}
  # "=" is a word of its own for bash: -flag = value.
  if [[ $cur == = ]]; then cur=; elif [[ $prev == = ]]; then prev=\${COMP_WORDS[COMP_CWORD-2]}; fi
  COMPREPLY=()
  if ((COMP_CWORD == 1)); then
    _folkmoot_offer -W '${words(subcommands)} help'
    return
  fi
  case "$subcommand $prev" in
${subcommands.flatMap(valueCases).join('\n')}
  esac
  case $subcommand in
${subcommands.map(subcommandCase).join('\n')}
    help) _folkmoot_offer -W '${words(subcommands)}' ;;
  esac
}
complete -F _folkmoot folkmoot
`;
}

function words(named: readonly { readonly name: string }[]): string {
  return named.map(({ name }) => name).join(' ');
}

function valueCases({ name: subcommand, flags }: CompletedSubcommand): string[] {
  return flags.flatMap(({ name, value }) => {
    if (value === 'none') return [];
    const reply = `    '${subcommand} -${name}' | '${subcommand} --${name}') ${replyTo(value)} return ;;`;
    return [reply];
  });
}

function replyTo(value: Exclude<CompletedFlag['value'], 'none'>): string {
  if (value === 'any') return '';
  const source = value === 'file' ? '-f' : `-W '${value.join(' ')}'`;
  return `_folkmoot_offer ${source};`;
}

function subcommandCase({ name, flags, positionals }: CompletedSubcommand): string {
  const dashed = flags.flatMap((flag) => [`-${flag.name}`, `--${flag.name}`]);
  const all = [...positionals, ...dashed].join(' ');
  return `    ${name}) _folkmoot_offer -W '${all}' ;;`;
}
