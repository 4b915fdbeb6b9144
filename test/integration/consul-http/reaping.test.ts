/** The HTTP port frees the indexes of a reaped member, and clients notice nothing of that. */

import { createNode, formatAddress } from 'folkmoot';
import { serveConsulHttp } from 'folkmoot/consul-http';
import { createRegistry } from 'folkmoot/registry';
import { expect, it } from 'vitest';

import { waitFor } from '../../support/results/wait-for.ts';

it("a reap neither lowers the member's index nor changes that of another member", async () => {
  const options = { bind: '127.0.0.1:0', profile: 'local', logger: false } as const;
  await using node = await createNode({ name: 'quiet', ...options });
  await using pod = await createNode({ name: 'pod', ...options });
  await createRegistry(node);
  const { address } = await serveConsulHttp(node, { listen: '127.0.0.1:0' });
  const indexOf = async (name: string): Promise<number> => {
    const response = await fetch(`http://${formatAddress(address)}/v1/health/node/${name}`);
    await response.text();
    return Number(response.headers.get('X-Consul-Index'));
  };
  await node.join([formatAddress(pod.address)]);
  const before = { quiet: await indexOf('quiet'), pod: await indexOf('pod') };
  await pod.stop();
  await waitFor(() => node.members.get('pod')?.status === 'left');
  await node.forceLeave('pod', { prune: true });
  await waitFor(() => !node.members.has('pod'));
  expect(await indexOf('quiet')).toBe(before.quiet);
  expect(await indexOf('pod')).toBeGreaterThan(before.pod);
});
