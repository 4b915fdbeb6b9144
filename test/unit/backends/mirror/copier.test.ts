/** The copies on an agent are right again after writes whose request or response was lost. */

import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { AgentOffers } from '../../../../src/backends/mirror/agent-offers.ts';
import { Copier } from '../../../../src/backends/mirror/copier.ts';
import { FolkmootError } from '../../../../src/model/error.ts';
import type { ServiceInput } from '../../../../src/registry/api.ts';

const ttlMs = 3_000;
const copy = { service: 'web', id: 'copy', port: 80, tags: ['v1'] };

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** A mirror, and the services of its agent. `link.loses` says which half of each request fails. */
function mirror() {
  const services = new Map<string, Record<string, unknown>>();
  const link: { loses?: 'request' | 'response' | undefined } = {};
  const refusal = () => new FolkmootError('ERR_RPC', 'refused', {});
  const ask = async (command: string, body: { id: string }): Promise<void> => {
    const { id } = body;
    if (link.loses === 'request') throw new Error('no connection');
    if (command === 'folkmoot-register') {
      if (services.has(id)) throw refusal();
      services.set(id, { ...body });
    } else if (!services.has(id)) throw refusal();
    if (command === 'folkmoot-deregister') services.delete(id);
    if (command === 'folkmoot-update') services.set(id, { ...services.get(id), ...body });
    if (link.loses === 'response') throw new Error('no connection');
  };
  const offers = new AgentOffers({ ask } as never, ttlMs);
  const copier = new Copier({ offers, now: Date.now, warn: () => undefined });
  const keep = (...inputs: ServiceInput[]) =>
    copier.keep(new Map(inputs.map((input) => ['copy', input])));
  return { services, link, copier, keep };
}

it.each(['request', 'response'] as const)(
  'a mirror keeps a copy that is wanted again after the %s of its deregistration was lost',
  async (half) => {
    const { services, link, keep } = mirror();
    await keep(copy);
    link.loses = half;
    await keep();
    link.loses = undefined;
    await keep(copy);
    expect(services.get('copy')).toMatchObject(copy);
    // The agent restarts.
    services.clear();
    await vi.advanceTimersByTimeAsync(ttlMs);
    expect(services.get('copy')).toMatchObject(copy);
  },
);

it('a mirror does not bring back a half deregistered copy when it stands by', async () => {
  const { services, link, copier, keep } = mirror();
  await keep(copy);
  link.loses = 'request';
  await keep();
  link.loses = undefined;
  await copier.drop(new Set());
  expect([services.size, copier.size]).toEqual([0, 0]);
});

it('a mirror takes back a change whose response was lost, and can register the copy again', async () => {
  const { services, link, keep } = mirror();
  await keep(copy);
  link.loses = 'response';
  await keep({ ...copy, tags: ['v2'], warningWeight: 2 });
  link.loses = undefined;
  await keep(copy);
  expect(services.get('copy')).toMatchObject({ ...copy, warningWeight: null });
  services.clear();
  await vi.advanceTimersByTimeAsync(ttlMs);
  expect(services.get('copy')).toMatchObject(copy);
});
