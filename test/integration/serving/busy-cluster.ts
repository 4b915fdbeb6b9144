/** A caller, and servers whose requests each hold the event loop for 50 ms. */

import { fileURLToPath } from 'node:url';

import { profiles } from 'folkmoot';
import { createRegistry } from 'folkmoot/registry';
import { Agent, request } from 'undici';

import { Child } from '../../support/processes/child.ts';
import { Resources } from '../../support/processes/resources.ts';
import { at, embed } from '../../support/nodes/embedded.ts';

const program = fileURLToPath(new URL('busy-program.mjs', import.meta.url));

export async function cluster() {
  const resources = new Resources();
  const caller = resources.add(await embed('caller', { profile: profiles.lan }));
  const registry = await createRegistry(caller);
  const start = (name: string, setting: object = {}, more: object = {}): Child => {
    const options = { name, bind: '127.0.0.1:0', seeds: [at(caller)], logger: false, ...more };
    const args = [program, JSON.stringify({ options, ...setting })];
    return resources.add(new Child({ command: process.execPath, args }));
  };
  /** Waits for the servers, and then collects every status that they have. */
  const follow = async (min: number) => {
    const instances = await registry.waitFor('web', { min, healthy: 'passing' });
    const statuses = new Set<string>();
    registry.watch('web', { healthy: false }).subscribe((changes) => {
      for (const { status } of changes.instances) statuses.add(status);
    });
    return { statuses, origins: instances.map(({ port }) => `http://127.0.0.1:${port}`) };
  };
  const dispatcher = new Agent();
  resources.add({ [Symbol.asyncDispose]: () => dispatcher.destroy() });
  const send = (url: string) => request(url, { dispatcher }).then(({ body }) => body.dump());
  return {
    registry,
    start,
    follow,
    send,
    [Symbol.asyncDispose]: () => resources[Symbol.asyncDispose](),
  };
}
