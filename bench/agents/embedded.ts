/** Starts a process that embeds a node, as a user's program does, or an idle process as a baseline. */

import { fileURLToPath } from 'node:url';
import { Child } from '../../test/support/processes/child.ts';
import type { Profile } from './agent.ts';
import { until } from '../harness/pause.ts';

export interface EmbeddedOptions {
  readonly name: string;
  readonly profile: Profile;
  readonly join?: readonly string[];
  /** Whether to run an idle Node.js process without a node, as a baseline. */
  readonly isBare?: boolean;
}

export interface Embedded {
  readonly createMs: number;
  /** From the call of `createNode` until the join has resolved. */
  readonly joinMs: number;
  readonly address: string;
}

const program = fileURLToPath(new URL('embedded-process.mjs', import.meta.url));
const deadlineMs = 60_000;

export function launchEmbedded(options: EmbeddedOptions): Child {
  return new Child({ command: process.execPath, args: [program, JSON.stringify(options)] });
}

/** Resolves to the report that the program prints once its node runs. */
export async function embeddedRuns(child: Child): Promise<Embedded> {
  const isSaid = await until(() => child.lines.length > 0 || child.hasEnded, deadlineMs);
  const [line = ''] = child.lines;
  if (!isSaid || !line.startsWith('{')) throw new Error(`no node came to run\n${child.text()}`);
  return JSON.parse(line) as Embedded;
}
