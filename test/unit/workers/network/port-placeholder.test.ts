/** A placeholder holds a node's port while its engine restarts. The network is in memory. */

import { afterEach, describe, expect, it, vi } from 'vitest';

import { memoryNetwork } from '../../../support/fakes/memory-transport.ts';
import type { MemoryNetwork } from '../../../support/fakes/memory-transport.ts';
import { PortPlaceholder } from '../../../../src/workers/network/port-placeholder.ts';
import type { ConnectionFailure } from '../../../../src/workers/network/transport.ts';

const port = { ip: '127.0.0.1', port: 7946 };
const ignored = { packet: () => undefined, accepted: () => undefined };

describe('a placeholder', () => {
  afterEach(() => vi.useRealTimers());

  it('accepts and closes connections until it releases the port', async () => {
    const network = memoryNetwork();
    const placeholder = new PortPlaceholder(() => Promise.resolve(network.transport()));
    expect(await dialled(network)).toMatchObject({ reason: 'refused' });
    placeholder.keep(port);
    placeholder.keep(port);
    await Promise.resolve();
    expect(await dialled(network)).toMatchObject({ reason: 'closed' });
    await placeholder.release();
    await expect(network.transport().open(port, ignored)).resolves.toEqual(port);
  });

  it('counts the time for which it holds the port from the opening of the port', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'performance'] });
    const network = memoryNetwork();
    const placeholder = new PortPlaceholder(async () => {
      await new Promise((resolve) => setTimeout(resolve, 100));
      return network.transport();
    }, 300);
    placeholder.keep(port);
    const expired = vi.fn<() => void>();
    void placeholder.expired().then(expired);
    await vi.advanceTimersByTimeAsync(399);
    expect(expired).not.toHaveBeenCalled();
    await vi.advanceTimersByTimeAsync(1);
    expect(expired).toHaveBeenCalledOnce();
  });

  it('does not take a port that is in use', async () => {
    const network = memoryNetwork();
    await network.transport().open(port, ignored);
    const placeholder = new PortPlaceholder(() => Promise.resolve(network.transport()), 3_600_000);
    placeholder.keep(port);
    await placeholder.expired();
    await placeholder.release();
    expect(await dialled(network)).toMatchObject({ reason: 'closed' });
  });
});

/** How a connection to the port ends. */
function dialled(network: MemoryNetwork): Promise<ConnectionFailure | undefined> {
  return new Promise((closed) => {
    const nothing = (): void => undefined;
    network.transport().dial(port, { data: nothing, ended: nothing, closed });
  });
}
