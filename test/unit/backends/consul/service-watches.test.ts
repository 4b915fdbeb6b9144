/** A reader of Consul does not depend on the node dump, which is slow in a large datacenter. */

import { setImmediate as turn } from 'node:timers/promises';

import { expect, it, onTestFinished, vi } from 'vitest';

import type { Sink } from '../../../../src/backends/backend.ts';
import { RateLimitError } from '../../../../src/backends/transport/connection-error.ts';
import type { ConsulClient, ConsulRequest } from '../../../../src/backends/consul/consul-client.ts';
import {
  dumpHeadStartMs,
  ServiceWatches,
} from '../../../../src/backends/consul/service-watches.ts';
import { Deferred } from '../../../../src/utils/deferred.ts';
import { abortable } from '../../../../src/node/abort.ts';

/** Starts the watches, and lets the head start pass without a dump. */
async function startWithLateDump() {
  const [dump, headStart, never] = [new Deferred<string>(), new Deferred(), new Deferred<never>()];
  const blocked = new Set<string>();
  const send = async ({ path, query }: ConsulRequest, signal: AbortSignal) => {
    const [part = ''] = path;
    if (query?.['index'] !== undefined) {
      signal.throwIfAborted();
      blocked.add(part);
      await abortable(never.promise, signal).finally(() => blocked.delete(part));
    }
    const text = { internal: dump.promise, catalog: '{"a":[],"b":[]}' }[part] ?? '[]';
    return { status: 200, index: 1, text: await text };
  };
  const [current, failed, ignore] = [vi.fn<() => void>(), vi.fn<() => void>(), () => undefined];
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  new ServiceWatches({
    client: { send } as unknown as ConsulClient,
    sink: { current, service: ignore, services: ignore, warn: ignore } as unknown as Sink,
    signal: stop.signal,
    datacenter: undefined,
    services: undefined,
    ttlMs: 15_000,
    connectionsMax: 1,
    now: () => 0,
    pause: (ms, signal) => abortable((ms === dumpHeadStartMs ? headStart : never).promise, signal),
    failed,
  }).start();
  await turn();
  expect(current).not.toHaveBeenCalled();
  headStart.resolve();
  await turn();
  expect(current).toHaveBeenCalledOnce();
  return { dump, blocked, failed };
}

it('the Consul backend reads the services one by one until the dump arrives', async () => {
  const { dump, blocked, failed } = await startWithLateDump();
  dump.resolve('[]');
  await turn();
  expect([...blocked]).toEqual(['internal']);
  expect(failed).not.toHaveBeenCalled();
});

it.each([new Error('no answer'), new RateLimitError('429')])(
  'the Consul backend stays connected if the dump ends with %s',
  async (error) => {
    const { dump, blocked, failed } = await startWithLateDump();
    dump.reject(error);
    await turn();
    expect(blocked).toEqual(new Set(['catalog', 'health']));
    expect(failed).not.toHaveBeenCalled();
  },
);
