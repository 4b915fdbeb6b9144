import { fileURLToPath } from 'node:url';

import { expect, it } from 'vitest';

import { Child } from '../../test/support/processes/child.ts';
import { Resources } from '../../test/support/processes/resources.ts';
import { UdpPinger } from '../../test/support/network/udp-pinger.ts';
import { waitFor } from '../../test/support/results/wait-for.ts';
import { crowdedAgent } from '../../test/integration/rpc/crowd.ts';

it('an agent answers probes within 50 ms, despite a crowd at its RPC port', async () => {
  await using resources = new Resources();
  const controlPort = await startBareResponder(resources);
  const { agent, rogues, crowd } = await crowdedAgent(resources);
  const pinged = resources.add(new UdpPinger({ name: 'crowded', port: agent.port }, 5));
  const control = resources.add(new UdpPinger({ name: 'control', port: controlPort }, 5));
  await crowd();
  rogues.end();
  const [folkmoot, bare] = await Promise.all([pinged.report(), control.report()]);
  expect(folkmoot.count).toBeGreaterThan(50);
  console.log(
    `probes: p99 ${folkmoot.p99.toFixed(1)} ms, of an idle process ${bare.p99.toFixed(1)} ms`,
  );
  expect(folkmoot.p99).toBeLessThan(Math.max(50, 2 * bare.p99));
});

/** Where a process answers that has nothing else to do. */
async function startBareResponder(resources: Resources): Promise<number> {
  const args = [
    fileURLToPath(new URL('../../test/support/network/bare-responder.mjs', import.meta.url)),
  ];
  const child = resources.add(new Child({ command: process.execPath, args }));
  const port = await waitFor(() => /^port (?<port>\d+)/.exec(child.text())?.groups?.['port'], {
    describe: 'the responder says where it is',
  });
  return Number(port);
}
