/** What is written to Consul is read back whole, whatever the texts are. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';

import type { Entry } from '../../../../src/backends/backend.ts';
import { fromConsul, toConsul } from '../../../../src/backends/consul/consul-layout.ts';
import type { ConsulInstance } from '../../../../src/backends/consul/consul-layout.ts';
import { entry } from '../any-entry.ts';

/** What Consul answers for what was registered and reported. */
function inConsul(written: Entry): ConsulInstance {
  const { body, results } = toConsul(written, 15_000);
  const { Name, Checks, ...service } = JSON.parse(JSON.stringify(body));
  return {
    Node: { Node: 'agent-1', Address: '10.9.9.9' },
    Service: { ...service, Service: Name, ModifyIndex: 9 },
    Checks: Checks.map((check: { CheckID: string }) => {
      return {
        Notes: '',
        Output: '',
        Type: 'ttl',
        ModifyIndex: 9,
        ...check,
        ...results.get(check.CheckID),
      };
    }),
  };
}

it('an instance in Consul’s layout is read back as it was written', async () => {
  await fc.assert(
    fc.property(entry, (written) => {
      const stored = inConsul(written);
      const values = Object.values(stored.Service.Meta ?? {});
      expect(values.length).toBeLessThanOrEqual(64);
      expect(values.filter((value) => Buffer.byteLength(value) > 512)).toEqual([]);
      const read = fromConsul(stored);
      expect({ ...read, record: { ...read.record, meta: undefined } }).toEqual({
        ...written,
        record: { ...written.record, meta: undefined },
      });
      expect(read.record.meta).toEqual(written.record.meta);
    }),
  );
});

it('the Consul backend reads foreign entries without fields, and those that only reuse Folkmoot’s keys', () => {
  const Node = { Node: 'agent-1', Address: '10.9.9.9' };
  const Service = { ID: 'x', Service: 'log', Tags: null, Address: '', Port: 0, ModifyIndex: 1 };
  const Meta = { 'folkmoot-node': 'a', 'folkmoot-epoch': 'soon', 'folkmoot-meta': '[broken' };
  for (const meta of [null, Meta]) {
    const read = fromConsul({ Node, Service: { ...Service, Meta: meta }, Checks: null });
    expect(read).toMatchObject({ node: 'agent-1', epoch: 0, isAlive: true });
    expect(read.record).toMatchObject({ id: 'x', address: '10.9.9.9', weight: 1, mode: 'serving' });
  }
});

it.each([0, 80])('reads the default of several ports, if Port is %i', (Port) => {
  const Address = '10.0.0.1';
  const Ports = [
    { Port: 9, Default: false },
    { Port: 80, Default: true },
  ];
  const TaggedAddresses = { lan_ipv4: { Address, Port: 80 } };
  const plain = {
    ID: 'x',
    Service: 'web',
    Tags: null,
    Meta: null,
    Address,
    TaggedAddresses,
    Port: 80,
    ModifyIndex: 1,
  };
  const read = (Service: ConsulInstance['Service']) =>
    fromConsul({ Node: { Node: 'n', Address }, Service, Checks: [] });
  expect(read({ ...plain, Port, Ports })).toEqual(read(plain));
});
