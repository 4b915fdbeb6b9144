/** `folkmoot doctor`: diagnoses the agent's connectivity, and suggests fixes. */

import { styleText } from 'node:util';

import type { Examination, Finding } from '../../diagnostics/doctor/examination.ts';
import type { CommandContext } from './command-context.ts';
import { requireFormat, formatOption, optionWithDefault, wholeNumber } from './flags.ts';
import { askOwn, json } from './own.ts';
import { printable } from './printable.ts';
import { showProgress } from './progress.ts';
import type { SubcommandSpec } from './subcommand.ts';
import { paragraph } from './wrapped.ts';

interface DoctorFlags {
  readonly format: string;
  readonly peers: string;
}

export const doctorSubcommand: SubcommandSpec<DoctorFlags> = {
  name: 'doctor',
  summary: 'Diagnose problems with the network, keys, node names and the machine.',
  usage: '[flags]',
  failure: 'a test fails; warnings do not count',
  details:
    'Tests TCP and UDP between the agent and other members, in both directions, and reads the counters of the agent.',
  examples: [
    ['folkmoot doctor', 'test against 8 random members'],
    [
      'folkmoot doctor -peers 64 -format=json | jq .findings',
      'test against 64 members, and print JSON',
    ],
  ],
  options: [
    optionWithDefault('--peers <number>', 'how many members to test against, at most 64', '8'),
    formatOption(),
  ],
  isRemote: true,
  run: async (context, { flags }) => {
    const format = requireFormat(flags.format);
    const body = { peers: wholeNumber('peers', flags.peers) };
    using progress = showProgress(context, 'asking members to dial back');
    return await askOwn(context, ['folkmoot-doctor', body], (answer) => {
      const examination = answer as Examination; // The cast is safe: the agent sends this type.
      const { verdict, findings } = examination;
      const text = findings.map((finding) => lines(context, finding)).join('');
      progress.print(format === 'json' ? json(examination) : text);
      return verdict === 'fail' ? 1 : 0;
    });
  },
};

const styles = { ok: 'green', warn: 'yellow', fail: 'red' } as const;
/** The width of the column with the names of the diagnostic checks. `receive-buffer` is the longest name. */
const checkWidth = 'receive-buffer'.length;

function lines({ terminal }: CommandContext, { check, verdict, text, remedy }: Finding): string {
  const word = verdict.padEnd(4);
  const shown =
    terminal?.colour === true ? styleText(styles[verdict], word, { validateStream: false }) : word;
  const after = (label: string, prose: string): string =>
    `${paragraph(label + printable(prose), label.length, terminal)}\n`;
  // The colour comes last, because its codes take no room on the screen.
  const finding = after(`${word}  ${check.padEnd(checkWidth)}  `, text).replace(word, shown);
  return remedy === undefined ? finding : finding + after('      -> ', remedy);
}
