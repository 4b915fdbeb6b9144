/** `folkmoot doctor`: whether the agent is well connected, and what to do if it is not. */

import { styleText } from 'node:util';

import { Option } from 'commander';

import type { Examination, Finding } from '../../diagnostics/doctor/examination.ts';
import { inKeys } from '../config/in-keys.ts';
import type { CommandContext } from './command-context.ts';
import { formatOption } from './flags.ts';
import { askOwn, demandFormat, json, wholeNumber } from './own.ts';
import { printable } from './printable.ts';
import { showProgress } from './progress.ts';
import type { SubcommandSpec } from './subcommand.ts';

interface DoctorFlags {
  readonly format: string;
  readonly peers: string;
}

export const doctorSubcommand: SubcommandSpec<DoctorFlags> = {
  name: 'doctor',
  summary: 'Look for what is wrong with the network, the keys, the names and the machine.',
  usage: '[flags]',
  failure: 'a test fails; warnings do not count',
  details:
    'Tries TCP and UDP with packets of real size, from the agent to others and back, and reads its ' +
    'counters.',
  examples: [
    ['folkmoot doctor', 'with 8 members, chosen at random'],
    ['folkmoot doctor -peers 64 -format=json | jq .findings', 'with more of them, for a script'],
  ],
  options: [
    new Option('--peers <number>', 'how many members are tried, at most 64').default('8', '8'),
    formatOption(),
  ],
  isRemote: true,
  run: async (context, { flags }) => {
    const format = demandFormat(flags.format);
    const body = { peers: wholeNumber('peers', flags.peers) };
    using progress = showProgress(context, 'asking members to dial back');
    return await askOwn(context, ['folkmoot-doctor', body], (answer) => {
      const examination = answer as Examination; // Agents of this package send this type.
      const { verdict, findings } = examination;
      const text = findings.map((finding) => lines(context, finding)).join('');
      progress.print(format === 'json' ? json(examination) : text);
      return verdict === 'fail' ? 1 : 0;
    });
  },
};

const styles = { ok: 'green', warn: 'yellow', fail: 'red' } as const;
/** The longest name of a check. */
const checkWidth = 'receive-buffer'.length;

function lines({ terminal }: CommandContext, { check, verdict, text, remedy }: Finding): string {
  const word = verdict.padEnd(4);
  const shown =
    terminal?.colour === true ? styleText(styles[verdict], word, { validateStream: false }) : word;
  const advice = remedy === undefined ? '' : `      -> ${printable(inKeys(remedy))}\n`;
  return `${shown}  ${check.padEnd(checkWidth)}  ${printable(text)}\n${advice}`;
}
