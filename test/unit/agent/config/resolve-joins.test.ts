/** How an agent finds its cluster. */

import { describe, expect, it } from 'vitest';

import { resolve } from './resolve-fixture.ts';

describe('joins in the background', () => {
  it.each([0, -1])('go on for ever if they may fail %i times, as in Serf', async (times) => {
    const { join } = await resolve({ retryMaxAttempts: times });
    expect(join.retriesMax).toBe(0);
  });
});

describe('addresses to join', () => {
  it('cause a warning that names their source if they are invalid', async () => {
    const { join, warnings } = await resolve({ startJoin: ['a', ''], retryJoin: ['a b'] });
    expect(join).toMatchObject({ start: ['a', ''], retry: [], hasRetry: true });
    expect(warnings).toEqual([
      "a.json: start_join: '' is not a valid address, and is skipped.",
      "a.json: retry_join: 'a b' is not a valid address, and is skipped.",
    ]);
  });

  it('must not be URLs, and the message says so', async () => {
    const url = 'http://10.0.0.1:7946';
    const { warnings } = await resolve({ retryJoin: [url] });
    expect(warnings).toEqual([expect.stringContaining('is skipped. It is a URL')]);
    await expect(resolve({ startJoin: [url] })).rejects.toThrow('It is a URL');
  });
});

describe('the discovery of members', () => {
  it('uses the configured interface, or else the bound one', async () => {
    expect((await resolve({ discover: 'c', interface: 'eth0' })).discovery).toEqual({
      cluster: 'c',
      interface: 'eth0',
      ipv4: true,
      ipv6: true,
    });
    const mdns = { interface: 'lo', disableIpv6: true };
    expect((await resolve({ discover: 'c', interface: 'eth0', mdns })).discovery).toMatchObject({
      interface: 'lo',
      ipv6: false,
    });
  });

  it.each([
    [{ bind: '10.0.0.6' }, 'eth0'],
    [{ advertise: 'fd00::5' }, 'eth0'],
    [{ bind: '127.0.0.1' }, undefined],
    [{}, undefined],
  ])('goes over the interface that has the address of %o', async (config, expected) => {
    const { discovery } = await resolve({ discover: 'c', ...config });
    expect(discovery?.interface).toBe(expected);
  });
});
