import { describe, expect, it } from 'vitest';

import {
  hostAddressesMax,
  resolveInBatches,
} from '../../../../src/node/joining/address-resolver.ts';
import { rejection } from '../fake-runtime.ts';
import { resolveAddresses } from '../resolve-all.ts';

const portDefault = 7_777;
const hosts: Readonly<Record<string, readonly string[]>> = {
  one: ['10.0.0.1'],
  two: ['10.0.0.2', 'fd00::2', '10.0.0.2'],
  none: [],
};
const ips = async (host: string): Promise<readonly string[]> => {
  const found = hosts[host];
  if (found === undefined)
    throw Object.assign(new Error(`no such host ${host}`), { code: 'ENOTFOUND' });
  return found;
};
const resolve = (...addresses: string[]) => resolveAddresses(addresses, { portDefault, ips });

describe('addresses to join', () => {
  // Go: TestUtil_PortFunctions
  it('get this node’s port if they name none', async () => {
    const { targets } = await resolve('10.0.0.9', 'one', '::1', '[::1]');
    expect(targets.map(({ target }) => target)).toEqual([
      { ip: '10.0.0.9', port: portDefault },
      { ip: '10.0.0.1', port: portDefault },
      { ip: '::1', port: portDefault },
      { ip: '::1', port: portDefault },
    ]);
  });

  it('keep the node name before the slash', async () => {
    const { targets } = await resolve('web-1/one:1', 'web-2/[::1]:2');
    expect(targets).toEqual([
      { address: 'web-1/one:1', target: { ip: '10.0.0.1', port: 1, name: 'web-1' } },
      { address: 'web-2/[::1]:2', target: { ip: '::1', port: 2, name: 'web-2' } },
    ]);
  });

  // Go: TestMemberList_ResolveAddr_TCP_First
  // Differs from TestMemberList_ResolveAddr_TCP_First: The system's resolver gives all addresses.
  // Most DNS servers no longer answer queries for ANY over TCP (RFC 8482).
  it('become every address of their host, each once, in the order given', async () => {
    const { targets } = await resolve('two:5', 'one:6');
    expect(targets.map(({ target }) => `${target.ip} ${target.port}`)).toEqual([
      '10.0.0.2 5',
      'fd00::2 5',
      '10.0.0.1 6',
    ]);
  });

  it('are reported one by one when their host is unknown', async () => {
    const { targets, unknown } = await resolve('nobody:1', 'one', 'none');
    expect(targets).toHaveLength(1);
    expect(unknown).toEqual([
      { address: 'nobody:1', text: 'host nobody: no such host nobody' },
      { address: 'none', text: 'host none: no address' },
    ]);
  });

  it('are not taken as nonexistent if their look-up has failed', async () => {
    const failing = () => Promise.reject(new Error('no DNS server answers'));
    const { unknown } = await resolveAddresses(['one'], { portDefault, ips: failing });
    expect(unknown).toEqual([
      { address: 'one', text: 'host one: no DNS server answers', isInconclusive: true },
    ]);
  });

  it('have the ports of their records if they are SRV names, even if one target is unknown', async () => {
    const srv = async () => [
      { name: 'one', port: 11 },
      { name: 'gone', port: 12 },
      { name: 'two', port: 13 },
    ];
    const absolute = (host: string) => ips(host.replace(/\.$/, ''));
    const found = await resolveAddresses(['_gossip._tcp.shop:1'], {
      portDefault,
      ips: absolute,
      srv,
    });
    expect(found.targets.map(({ target }) => `${target.ip} ${target.port}`)).toEqual([
      '10.0.0.1 11',
      '10.0.0.2 13',
      'fd00::2 13',
    ]);
    expect(found.unknown).toEqual([
      { address: '_gossip._tcp.shop:1', text: 'host gone: no such host gone' },
    ]);
  });

  it('do not wait for a look-up that hangs', async () => {
    const hanging = (host: string) =>
      host === 'slow' ? new Promise<never>(() => undefined) : ips(host);
    const resolver = { ips: hanging, srv: async () => [] };
    const { value } = await resolveInBatches(['slow', 'one'], { portDefault, resolver }).next();
    expect(value).toEqual({
      targets: [{ address: 'one', target: { ip: '10.0.0.1', port: portDefault } }],
      unknown: [],
    });
  });

  it('are bounded for one host', async () => {
    const many = Array.from({ length: 200 }, (_, index) => `10.1.0.${index}`);
    const { targets } = await resolveAddresses(['fleet'], {
      portDefault,
      ips: async () => many,
    });
    expect(targets).toHaveLength(hostAddressesMax);
  });

  it.each(['', '/one', 'one:99999', 'web/', 'a:b:c', ':7946'])(
    'are refused as a whole for the malformed "%s"',
    async (address) => {
      const error = await rejection(resolve('one', address));
      expect(error.code).toBe('ERR_OPTION');
      expect(error.details).toEqual({ option: 'addresses', value: address });
    },
  );

  it('are refused if the list is empty', async () => {
    expect((await rejection(resolve())).code).toBe('ERR_OPTION');
  });

  // Go: TestMemberList_ResolveAddr_TCP_First
  it('are looked up by the resolver of the system', async () => {
    const { targets } = await resolveAddresses(['localhost:1'], { portDefault });
    expect(targets.map(({ target }) => target.ip)).toEqual(
      expect.arrayContaining([expect.stringMatching(/^(?:127\.0\.0\.1|::1)$/)]),
    );
  });

  it('are no longer awaited when the caller aborts', async () => {
    const abort = new AbortController();
    const never = new Promise<readonly string[]>(() => undefined);
    const waiting = resolveAddresses(['slow'], {
      portDefault,
      ips: () => never,
      signal: abort.signal,
    });
    const reason = new Error('enough');
    abort.abort(reason);
    await expect(waiting).rejects.toBe(reason);
  });
});
