/** What a change costs an agent that serves `folkmoot watch`. */

import { createRegistry } from 'folkmoot/registry';
import { connectRpc, serveRpc } from 'folkmoot/rpc';
import { firstValueFrom } from 'rxjs';
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';

import { formatAddress } from '../../../src/model/addresses/address.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { embed } from '../../support/nodes/embedded.ts';

afterEach(() => void vi.restoreAllMocks());

it('a watch over RPC sends the whole list, but serialises only the instances that have changed', async () => {
  const node = await embed('a', { runtime: 'inline' });
  onTestFinished(() => node.shutdown());
  const registry = await createRegistry(node);
  const meta = { note: 'é "\\ 😀'.repeat(40) };
  await registry.register('web', { id: 'stays', port: 1, meta });
  const changing = await registry.register('web', { id: 'changes', port: 2 });
  const { address } = await serveRpc(node, { listen: '127.0.0.1:0' });
  await using client = await connectRpc({ address: formatAddress(address) });
  const records: { instances: { port: number }[] }[] = [];
  const watch$ = client.follow('folkmoot-watch', { service: 'web' });
  const subscription = watch$.subscribe((record) => records.push(record as never));
  await waitFor(() => records.length > 0);
  const stringify = vi.spyOn(JSON, 'stringify');
  await changing.update({ port: 3 });
  await waitFor(() => records.at(-1)?.instances.some(({ port }) => port === 3));
  const texts = stringify.mock.results.map(({ value }) => String(value));
  subscription.unsubscribe();
  expect(texts.filter((text) => text.includes('😀'))).toEqual([]);
  const { service, revision, instances } = await firstValueFrom(registry.watch('web'));
  expect(records.at(-1)).toEqual(JSON.parse(JSON.stringify({ service, revision, instances })));
});
