/** What the client of Consul concludes from the answers of its agent. */
// @module-tag io

import { createServer } from 'node:http';
import { expect, it, onTestFinished, vi } from 'vitest';

import { ConsulClient } from '../../../../src/backends/consul/consul-client.ts';
import type { CredentialSource } from '../../../../src/backends/settings/credentials.ts';
import { limitMemoryMs } from '../../../../src/backends/transport/http-servers.ts';
import { listening } from '../../../support/network/listening.ts';

it('remembers a rate limit for an hour after the last refusal', async () => {
  vi.useFakeTimers({ toFake: ['performance'] });
  onTestFinished(() => void vi.useRealTimers());
  const statuses = [200, 429];
  await using agent = await listening(
    createServer((_, response) => response.writeHead(statuses.shift() ?? 200).end()),
  );
  const credentials = { latest: {}, current: async () => ({}) } as unknown as CredentialSource;
  const client = new ConsulClient({
    urls: [new URL(`http://127.0.0.1:${agent.port}`)],
    credentials,
  });
  const seen: boolean[] = [];
  for (const ms of [0, 0, limitMemoryMs - 1, 1]) {
    vi.advanceTimersByTime(ms);
    await client.ask({ path: ['catalog', 'nodes'] }, new AbortController().signal);
    seen.push(client.isRateLimited);
  }
  expect(seen).toEqual([false, true, true, false]);
});
