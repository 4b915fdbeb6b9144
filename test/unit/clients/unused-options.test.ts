/** An option that has no effect gets a warning. */

import { expect, it, vi } from 'vitest';

import { RegistryAgent } from '../../../src/clients/http/index.ts';
import { registryInterceptor } from '../../../src/clients/undici/index.ts';
import { FakeRegistry } from '../../support/fakes/fake-registry.ts';

const agent = (registry: never, options: object) => new RegistryAgent(registry, options).destroy();

it.each([
  [{ key: 'user-7' }, ['give rendezvousKey'], agent],
  [{ tag: 'v2', requestsMax: 1 }, ['option tag', 'option requestsMax'], agent],
  [{ strategy: 'rendezvous' }, ['without the option rendezvousKey'], agent],
  [{ strategy: 'rendezvous' }, ['without the option rendezvousKey'], registryInterceptor],
  [{ strategy: 'rendezvous', rendezvousKey: 'a', key: 'k', cert: 'c', maxSockets: 1 }, [], agent],
])('%j warns once of %j', (options, words, create) => {
  using warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
  const registry = new FakeRegistry().asRegistry();
  for (const _ of [1, 2]) create(registry as never, options as never);
  expect(warn.mock.calls.map(([text]) => text)).toEqual(
    words.map((one) => expect.stringContaining(one)),
  );
});
