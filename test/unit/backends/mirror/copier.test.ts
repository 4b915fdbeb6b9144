/** The copies on an agent are right again after writes whose request or response was lost. */

import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { AgentWriter } from '../../../../src/backends/mirror/agent-writer.ts';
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
  const writer = new AgentWriter({ ask } as never, ttlMs);
  const copier = new Copier({ writer, now: Date.now, warn: () => undefined });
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

it.each([undefined, 'request', 'response'] as const)(
  'a copy follows its original to another service name (lost at first: %s)',
  async (half) => {
    const { services, link, keep } = mirror();
    const renamed = { ...copy, service: 'db', port: 5432 };
    await keep(copy);
    link.loses = half;
    await keep(renamed);
    link.loses = undefined;
    await keep(renamed);
    expect([...services.values()]).toMatchObject([renamed]);
  },
);

it('a mirror does not bring back a half deregistered copy when it stands by', async () => {
  const { services, link, copier, keep } = mirror();
  await keep(copy);
  link.loses = 'request';
  await keep();
  link.loses = undefined;
  await copier.keep(copier.existing(new Map([['copy', copy]])));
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

it('a mirror writes changes of existing copies before the many new ones that wait, and only once', async () => {
  const writes: string[] = [];
  const write = async (what: string): Promise<void> => {
    writes.push(what);
    await new Promise((resolve) => setTimeout(resolve, 10));
  };
  const register = async ({ id }: ServiceInput) => {
    await write(`register ${id}`);
    return { update: () => write(`update ${id}`), deregister: () => write(`remove ${id}`) };
  };
  const copier = new Copier({
    writer: { register, writesMax: 20 } as never,
    now: Date.now,
    warn: () => undefined,
  });
  const wanted = new Map(
    Array.from({ length: 160 }, (_, at) => [`${at}`, { ...copy, id: `${at}` }]),
  );
  const kept = copier.keep(new Map(wanted));
  await vi.advanceTimersByTimeAsync(25);
  wanted.set('0', { ...copy, id: '0', tags: ['v2'] }).delete('1');
  void copier.keep(new Map(wanted));
  await vi.advanceTimersByTimeAsync(1_000);
  await kept;
  expect(writes.slice(60, 62)).toEqual(['update 0', 'remove 1']);
  expect([writes.length, copier.size]).toEqual([162, 159]);
});

it('a mirror finishes a round although changes come faster than it writes', async () => {
  const write = () => new Promise((resolve) => setTimeout(resolve, 150));
  const register = () => write().then(() => ({ update: write }));
  const copier = new Copier({
    writer: { register } as never,
    now: Date.now,
    warn: () => undefined,
  });
  const kept = vi.fn<(port: number) => void>();
  for (const port of [1, 2, 3, 4]) {
    void copier.keep(new Map([['copy', { ...copy, port }]])).then(() => kept(port));
    await vi.advanceTimersByTimeAsync(100);
  }
  expect(kept.mock.calls).toEqual([[1], [2]]);
});
