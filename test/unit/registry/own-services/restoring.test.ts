/** After the worker thread has crashed, a node registers its services again with the new registrar. */

import { describe, expect, it } from 'vitest';

import type { RegistrarRequest } from '../../../../src/checks/registrar-protocol.ts';
import { FolkmootError } from '../../../../src/model/error.ts';
import { FakeNode, turn } from '../../../support/fakes/fake-node.ts';

describe('when the thread is lost', () => {
  it('sends the certificate authorities to the new registrar before the checks that use them', async () => {
    const node = new FakeNode();
    const registry = await node.open();
    await registry.register({ service: 'log', port: 1, checks: [{ tcp: true, tls: {} }] });
    node.restart();
    await turn();
    expect(node.kinds).toEqual(['trust', 'change-together', 'trust', 'change-together']);
    await registry.close();
  });

  it('sends all services to the new registrar, with their last check results', async () => {
    const node = new FakeNode();
    const registry = await node.open();
    const checks = [{ tcp: true as const }, { eventLoop: true as const }];
    const registration = await registry.register({ service: 'log', port: 1, checks });
    node.setCheck('log', 'tcp', 'passing');
    await registration.maintenance(true);
    node.requests.length = 0;
    node.restart();
    await turn();
    expect(node.kinds).toEqual(['watch-main', 'change-together']);
    expect(node.requests[1]).toMatchObject({
      registrations: [
        {
          record: { id: 'log', mode: 'maintenance' },
          resumed: [
            { name: 'tcp', status: 'passing' },
            { name: 'event-loop', status: 'critical' },
          ],
        },
      ],
    });
    await registry.close();
  });

  it('repeats the pending requests, after the registration was sent again', async () => {
    const node = new FakeNode();
    const registry = await node.open();
    const registration = await registry.register({ service: 'log', port: 1 });
    let losses = 0;
    node.before = (request: RegistrarRequest) => {
      if (request.kind !== 'set-mode' || losses > 0) return;
      losses += 1;
      node.restart();
      throw new FolkmootError('ERR_WORKER', 'the thread was lost', {});
    };
    await registration.maintenance(true);
    await turn();
    expect(registration.instance?.mode).toBe('maintenance');
  });

  it('deregisters resumed services that no longer have a registration', async () => {
    const node = new FakeNode();
    const registry = await node.open();
    await registry.register({ service: 'log', port: 1 });
    node.offer('self', 'ghost');
    node.restart();
    await turn();
    expect(node.requests).toContainEqual({ kind: 'deregister', id: 'ghost', awaitSpread: false });
    expect(registry.resolve('ghost', { healthy: false })).toEqual([]);
    expect(registry.resolve('log')).toHaveLength(1);
  });
});
