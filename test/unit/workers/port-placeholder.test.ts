/** Who keeps a port while its engine is started again, on a network in memory. */

import { describe, expect, it } from 'vitest';

import { memoryNetwork } from '../../support/memory-transport.ts';
import type { MemoryNetwork } from '../../support/memory-transport.ts';
import { PortPlaceholder } from '../../../src/workers/port-placeholder.ts';
import type { ConnectionFailure } from '../../../src/workers/transport.ts';

const port = { ip: '127.0.0.1', port: 7946 };
const ignored = { packet: () => undefined, accepted: () => undefined };

describe('a placeholder', () => {
  it('has connections closed instead of refused, until it gives the port back', async () => {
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

  it('leaves a port alone that somebody else has', async () => {
    const network = memoryNetwork();
    await network.transport().open(port, ignored);
    const placeholder = new PortPlaceholder(() => Promise.resolve(network.transport()));
    placeholder.keep(port);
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
