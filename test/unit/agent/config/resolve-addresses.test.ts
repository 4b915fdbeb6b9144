/** The addresses at which an agent listens and is reached. */

import { describe, expect, it } from 'vitest';

import { mergeSources } from '../../../../src/agent/config/config-source.ts';
import { resolveConfig } from '../../../../src/agent/config/resolve-config.ts';
import { FolkmootError } from '../../../../src/model/error.ts';
import { network, resolve } from './resolve-fixture.ts';

describe('the address to listen on', () => {
  // Go: TestConfigBindAddrParts
  it.each([
    ['127.0.0.1', '127.0.0.1:7946'],
    ['127.0.0.1:1234', '127.0.0.1:1234'],
    [':1234', '0.0.0.0:1234'],
    ['[::1]', '[::1]:7946'],
    ['[::1]:1234', '[::1]:1234'],
    ['::1', '[::1]:7946'],
    ['a.example:1234', '10.0.0.9:1234'],
    ['localhost:1234', '127.0.0.1:1234'],
    ['both.example:1234', '10.0.0.6:1234'],
    ['v6.example:1234', '[fd00::5]:1234'],
  ])('%s is %s', async (bind, expected) => {
    expect((await resolve({ bind })).node.bind).toBe(expected);
  });

  it('is refused as a template of Consul, with the cause', async () => {
    await expect(resolve({ bind: '{{ GetPrivateIP }}' })).rejects.toThrow(
      "'{{ GetPrivateIP }}' is a go-sockaddr template",
    );
  });

  it('is the first address of the interface that is not link-local', async () => {
    const { node, notices } = await resolve({ interface: 'eth0', bind: ':1234' });
    expect(node.bind).toBe('10.0.0.5:1234');
    expect(notices).toEqual(["Using interface 'eth0' address '10.0.0.5'"]);
  });

  it('must be of the interface, if both are given', async () => {
    expect((await resolve({ interface: 'eth0', bind: '10.0.0.6' })).node.bind).toBe(
      '10.0.0.6:7946',
    );
  });

  it('is refused with a clear message if the system does not list its interfaces', async () => {
    const interfaces = (): never => {
      throw new Error('too many open files');
    };
    const merged = mergeSources([{ where: 'a.json', config: { interface: 'lo' } }], [], []);
    const refused = resolveConfig(merged, { hostName: 'h', network: { ...network, interfaces } });
    await expect(refused).rejects.toThrow('a.json: interface: the network interfaces cannot be');
    await expect(refused).rejects.toSatisfy((error) => FolkmootError.is(error));
  });

  it.each(['bind', 'rpcAddr', 'httpAddr'])('of %s is refused if it is link-local', async (key) => {
    await expect(resolve({ [key]: '[fe80::5%eth0]:80' })).rejects.toThrow(
      "'fe80::5%eth0' is a link-local IPv6 address",
    );
  });

  it('does not lend its port to the advertised address, which defaults to 7946', async () => {
    const { node } = await resolve({ bind: '127.0.0.1:1234', advertise: '10.0.0.1' });
    expect(node.advertise).toBe('10.0.0.1:7946');
    expect((await resolve({ advertise: 'a.example:55' })).node.advertise).toBe('10.0.0.9:55');
  });
});
