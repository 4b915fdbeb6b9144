/** Of whom agents said that they have failed, where nobody has. */

import type { Agent } from '../../bench/agents/agent.ts';

export interface FalseFailure {
  readonly by: Agent;
  readonly of: string;
}

/** Reads their logs from now on. */
export function watchFailures(agents: readonly Agent[]): () => readonly FalseFailure[] {
  const before = agents.map(({ child }) => child.lines.length);
  return () =>
    agents.flatMap((by, index) => {
      const said = by.child.text(before[index]);
      return [...said.matchAll(/EventMemberFailed: (?<name>\S+)/g)].map(({ groups }) => ({
        by,
        of: groups?.['name'] ?? '',
      }));
    });
}
