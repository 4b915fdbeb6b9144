/** A program retires machines: it sends SIGTERM to an agent, and at once forces that agent to leave. */
// @module-tag long

import { expect, it } from 'vitest';

import { Resources } from '../../support/processes/resources.ts';
import { startFolkmootAgent } from '../../support/agents/folkmoot-agent.ts';
import { aliveView, allSee, allSeeStatus } from '../../support/agents/view.ts';

it('an agent that is forced to leave right after SIGTERM ends as left, not as failed', async () => {
  await using resources = new Resources();
  const first = resources.add(await startFolkmootAgent());
  const join = async () =>
    resources.add(await startFolkmootAgent({ flags: [`-join=${first.address}`] }));
  const [witness, ...retired] = await Promise.all([join(), join(), join()]);
  const all = [first, witness, ...retired];
  await allSee(all, aliveView(all));
  await first.rpc(async (client) => {
    for (const agent of retired) {
      agent.signal('SIGTERM');
      await client.forceLeave(agent.name);
      await allSeeStatus([first, witness], agent.name, 'left');
    }
  });
  for (const agent of [first, witness]) expect(agent.text).not.toContain('EventMemberFailed');
});
