/** A job that blocks all servers of a service at once delays calls by name, as it does calls by address. */
// @module-tag long

import { Resolver } from 'node:dns/promises';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { formatAddress, profiles } from 'folkmoot';
import { serveDns } from 'folkmoot/dns';
import { createRegistry } from 'folkmoot/registry';
import { registryDispatcher } from 'folkmoot/undici';
import { request } from 'undici';
import { afterAll, expect, it } from 'vitest';

import { Child } from '../../support/processes/child.ts';
import { Resources } from '../../support/processes/resources.ts';
import { folderUntil } from '../../support/machine/temporary-folder.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { at, embed } from '../../support/nodes/embedded.ts';

const program = fileURLToPath(new URL('timed-job-program.mjs', import.meta.url));
const doneFile = join(folderUntil(afterAll), 'done');

it('a blocked server leaves the list, but all are offered while all are blocked', async () => {
  await using resources = new Resources();
  const caller = resources.add(await embed('caller', { profile: profiles.lan }));
  const registry = await createRegistry(caller);
  const dns = resources.add(await serveDns(caller, { listen: '127.0.0.1:0' }));
  const resolver = new Resolver();
  resolver.setServers([formatAddress(dns.address)]);
  const dispatcher = registryDispatcher(registry);
  resources.add({ [Symbol.asyncDispose]: () => dispatcher.destroy() });
  for (const name of ['a', 'b']) {
    const options = { name, bind: '127.0.0.1:0', seeds: [at(caller)], logger: false };
    const args = [program, JSON.stringify({ options, doneFile })];
    resources.add(new Child({ command: process.execPath, args }));
  }
  const send = (url: string) =>
    request(url, { dispatcher }).then(({ body }) => body.text(), String);
  const listed = () => registry.resolve('web', { healthy: false });
  await waitFor(() => listed().filter(({ status }) => status === 'passing').length === 2);
  const [first, second] = listed();

  const calls = [send(`http://127.0.0.1:${first?.port}/job`)];
  await waitFor(
    () =>
      registry
        .resolve('web')
        .map(({ node }) => node)
        .join() === second?.node,
  );
  calls.push(send(`http://127.0.0.1:${second?.port}/job`));
  await waitFor(() => listed().every(({ status }) => status === 'critical'));
  calls.push(send('http://web.service.folkmoot/'));
  expect(await resolver.resolveSrv('web.service.folkmoot')).toHaveLength(2);
  await writeFile(doneFile, '');
  expect(await Promise.all(calls)).toEqual(['ok', 'ok', 'ok']);
});

it('a caller that prefers the zone of a hung server falls back to another zone', async () => {
  await using resources = new Resources();
  const caller = resources.add(await embed('caller', { profile: profiles.lan }));
  const registry = await createRegistry(caller);
  for (const name of ['a', 'b']) {
    const options = { name, bind: '127.0.0.1:0', seeds: [at(caller)], logger: false };
    const args = [program, JSON.stringify({ options, doneFile: `${doneFile}-never` })];
    resources.add(new Child({ command: process.execPath, args }));
  }
  const inZone = (zone: string) => registry.pick('web', { zone, healthy: false });
  await waitFor(() => inZone('a')?.status === 'passing');
  // The request fails when the test ends the server.
  fetch(`http://127.0.0.1:${inZone('a')?.port}/job`).catch(() => undefined);
  await waitFor(() => inZone('a')?.status === 'critical' && inZone('b')?.status === 'passing');

  const chosen = registry.pick('web', { zone: 'a' }) ?? registry.pick('web');
  expect(chosen?.zone).toBe('b');
  expect(await (await fetch(`http://127.0.0.1:${chosen?.port}/`)).text()).toBe('ok');
});
