/** What it costs to store a machine that follows all members, at its start. */

import { createNode, formatAddress } from 'folkmoot';
import { followMembers } from 'folkmoot/machines';
import { createActor, setup } from 'xstate';
import type { AnyStateMachine } from 'xstate';
import { storeAsInManual } from '../../test/support/fakes/storing-recipe.ts';
import { until } from '../harness/pause.ts';
import type { Case, Scenario } from '../harness/scenario.ts';
import { crowdName, startCrowd } from '../rpc/crowd.ts';

/** Above this size, a save at each change takes minutes. */
const baselineMembersMax = 1_000;

export const storedFollower: Scenario = {
  name: 'stored-follower',
  title: 'Storing a follower',
  about:
    'A machine invokes `followMembers`, and its node then joins the members. The figures count until a stored snapshot holds them all. "Manual" is [the code in the manual](../reference/MACHINES.md#restore-a-machine), and "each change" saves whenever the actor notifies its subscribers.',
  published: { repeats: 3 },
  kinds: ['embedded'],
  figures: {
    'manual, saves': { unit: '', better: 'lower' },
    'manual, written': { unit: 'MB', better: 'lower' },
    'each change, saves': { unit: '', better: 'lower' },
    'each change, written': { unit: 'MB', better: 'lower' },
  },
  cases: [sizeOf(1_000), sizeOf(10_000)],
  quickCases: [sizeOf(10)],
  async run({ case: { nodes } }) {
    return {
      ...(await measure('manual', storeAsInManual, nodes)),
      ...(nodes <= baselineMembersMax && (await measure('each change', storeEachChange, nodes))),
    };
  },
};

async function measure(
  name: string,
  store: typeof storeEachChange,
  members: number,
): Promise<Record<string, number>> {
  const node = await createNode({ name: 'real', bind: '127.0.0.1:0', logger: false });
  const crowd = await startCrowd(members);
  const machine = setup({ actors: { cluster: followMembers(node) } }).createMachine({
    invoke: { src: 'cluster' },
  });
  let [saves, bytes, last] = [0, 0, ''];
  const stop = store(machine, (json) => {
    [saves, bytes, last] = [saves + 1, bytes + json.length, json];
  });
  try {
    await crowd.join(formatAddress(node.address));
    const isWhole = (): boolean => last.includes(`"${crowdName(members - 1)}"`);
    if (!(await until(isWhole, 120_000, 50))) throw new Error('no snapshot has all members');
    return { [`${name}, saves`]: saves, [`${name}, written`]: bytes / 1e6 };
  } finally {
    stop();
    await Promise.all([node.shutdown(), crowd[Symbol.asyncDispose]()]);
  }
}

function storeEachChange(machine: AnyStateMachine, save: (json: string) => void): () => void {
  const actor = createActor(machine);
  actor.subscribe(() => save(JSON.stringify(actor.getPersistedSnapshot())));
  actor.start();
  return () => void actor.stop();
}

function sizeOf(nodes: number): Case {
  return { label: `${nodes.toLocaleString('en')} members`, nodes, profile: 'lan' };
}
