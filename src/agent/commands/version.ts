/** `folkmoot version`: prints the version of Folkmoot and the protocol versions that it supports. */

import { ownVersions } from '../../model/members/versions.ts';
import type { SubcommandSpec } from './subcommand.ts';

export const versionSubcommand: SubcommandSpec<object> = {
  name: 'version',
  summary: 'Show the version of Folkmoot and the supported protocol versions.',
  usage: '[flags]',
  examples: [['folkmoot version', 'the version on the first line']],
  options: [],
  isRemote: false,
  run: async (context) => {
    context.out(versionText(context.version));
    return 0;
  },
};

/** Returns the two lines of version output. The second line is identical to Serf's, because scripts parse it. */
export function versionText(version: string): string {
  const { delegateCurrent, delegateMin } = ownVersions;
  return `${version}\nAgent Protocol: ${delegateCurrent} (Understands back to: ${delegateMin})\n`;
}
