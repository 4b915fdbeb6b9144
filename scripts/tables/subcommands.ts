/** The subcommands of `folkmoot`, with their flags. */

import { agentSummary, validateSummary } from '../../src/agent/agent-help.ts';
import { loadSubcommands } from '../../src/agent/commands/subcommands.ts';
import { completionSubcommand } from '../../src/agent/completion/completion.ts';
import { startSubcommand } from '../../src/agent/start-flags.ts';
import { code, tableOf } from './markdown.ts';

const subcommands = await loadSubcommands();

export function subcommandsTable(): string {
  const all = [startSubcommand(async () => 0), ...subcommands, completionSubcommand(() => [])];
  const rows = all.map(({ name, usage, options, summary, failure = '' }) => {
    const flags = options.map(({ long }) => `-${long?.replace(/^--/, '')}`);
    const given = usage.replace(/^\[flags\] ?/, '');
    return [
      code([name, given].join(' ').trim()),
      withoutStop(summary),
      flags.length === 0 ? '' : code(flags.join(' ')),
      failure,
    ];
  });
  rows.unshift(
    [code('agent'), withoutStop(agentSummary), 'see [Configuration](CONFIGURATION.md)', ''],
    [
      code('validate [path...]'),
      withoutStop(validateSummary),
      'those of `agent`, `-elsewhere`',
      'the agent would refuse the configuration',
    ],
  );
  return tableOf(['command', 'purpose', 'flags', 'exit code 1 if'], rows);
}

function withoutStop(sentence: string): string {
  return sentence.replace(/\.$/, '');
}
