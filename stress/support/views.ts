/** What members see of each other, and whether they agree. */

import { connectRpc } from '../../src/ports/rpc/index.ts';
import { until } from '../../bench/harness/pause.ts';

/** `ADDRESS STATUS` by name. */
export type View = ReadonlyMap<string, string>;

export interface Seer {
  readonly name: string;
  view(): Promise<View>;
}

/** Of an agent of either kind, as it answers over RPC. */
export async function rpcView(rpcAddress: string): Promise<View> {
  const client = await connectRpc({ address: rpcAddress });
  try {
    const members = await client.members();
    return new Map(
      members.map(({ name, ip, port, status }) => [name, `${ip}:${port} ${status}`] as const),
    );
  } finally {
    await client.close();
  }
}

export interface Agreement {
  readonly afterMs: number;
  /** Who sees what otherwise; empty if all agree. */
  readonly differences: readonly string[];
}

/** Waits until everybody sees exactly what is expected: none lost, none too many, none as something else. */
export async function untilAllSee(
  seers: readonly Seer[],
  expected: View,
  deadlineMs: number,
): Promise<Agreement> {
  const startedAt = performance.now();
  let differences: readonly string[] = [];
  await until(
    async () => {
      const told = await Promise.all(seers.map((seer) => differencesOf(seer, expected)));
      differences = told.flat();
      return differences.length === 0;
    },
    deadlineMs,
    500,
  );
  return { afterMs: Math.round(performance.now() - startedAt), differences };
}

async function differencesOf(seer: Seer, expected: View): Promise<readonly string[]> {
  try {
    const view = await seer.view();
    return [...new Set([...expected.keys(), ...view.keys()])].flatMap((name) => {
      const [seen = 'nothing', wanted = 'nothing'] = [view.get(name), expected.get(name)];
      return seen === wanted ? [] : [`${seer.name} sees ${name} as ${seen}, not ${wanted}`];
    });
  } catch (error) {
    return [`${seer.name} does not answer: ${String(error)}`];
  }
}
