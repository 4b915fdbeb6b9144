import { describe, expect, it } from 'vitest';

import type { Interfaces } from '../../../../src/node/joining/advertise.ts';
import { defaultRoute, isPublic, privateAddress } from '../../../../src/node/joining/advertise.ts';
import { resolveOptions } from '../../../../src/node/options/options.ts';

const everywhere = { ip: '0.0.0.0', port: 1 };

describe('a subnet to advertise', () => {
  const interfaces = machine(
    ['lo', '127.0.0.1'],
    ['eth0', '10.0.2.15'],
    ['eth1', '10.9.0.2'],
    ['wg0', 'fd00::4'],
  );
  const advertised = (advertise: string, bind = ':8000') =>
    resolveOptions({ advertise, bind }, interfaces).runtime.advertise;

  it.each([
    ['10.9.0.0/24', '10.9.0.2'],
    ['fd00::/8', 'fd00::4'],
    ['0.0.0.0/0', '10.0.2.15'],
  ])('%s chooses %s, with the bound port', (subnet, ip) => {
    expect(advertised(subnet)).toEqual({ ip, port: 8_000 });
  });

  it('is refused if it is malformed, or if the node listens on no address in it', () => {
    expect(() => advertised('10.9.0.0/24:7946')).toThrow('a subnet without a port');
    expect(() => advertised('10.8.0.0/24')).toThrow('only on 10.0.2.15, 10.9.0.2');
    expect(() => advertised('10.9.0.0/24', '10.0.2.15')).toThrow('only on 10.0.2.15.');
  });
});

describe('the address to advertise', () => {
  it('is a private one of the first interface that has one', () => {
    const interfaces = machine(['lo', '127.0.0.1'], ['eth0', '8.8.4.4'], ['eth1', '10.0.0.4']);
    expect(privateAddress(everywhere, interfaces)).toEqual({ ip: '10.0.0.4', port: 0 });
  });

  it('may be a carrier-grade NAT address', () => {
    expect(privateAddress(everywhere, machine(['tun0', '100.64.0.9'])).ip).toBe('100.64.0.9');
  });

  it.each(['198.18.0.4', '198.19.255.4', '240.1.2.3', '192.0.0.9', '203.0.113.4', '2001:db8::4'])(
    'may be %s, of a reserved range that pod networks use',
    (ip) => {
      expect(privateAddress(everywhere, machine(['eth0', ip])).ip).toBe(ip);
      expect(isPublic(ip)).toBe(false);
    },
  );

  it('is a private one rather than a reserved one', () => {
    const interfaces = machine(['tun0', '198.18.0.1'], ['eth0', '10.0.0.4']);
    expect(privateAddress(everywhere, interfaces).ip).toBe('10.0.0.4');
  });

  it('is a unique local one, or else IPv4, when bound to IPv6', () => {
    const both = machine(['eth0', '10.0.0.4'], ['eth1', 'fd00::4']);
    const bind = { ip: '::', port: 1 };
    expect(privateAddress(bind, both).ip).toBe('fd00::4');
    expect(privateAddress(bind, machine(['eth0', '10.0.0.4'])).ip).toBe('10.0.0.4');
    expect(privateAddress(everywhere, both).ip).toBe('10.0.0.4');
  });

  it('is never a public one by guess', () => {
    const interfaces = machine(['eth0', '8.8.4.4'], ['eth0', 'fe80::1'], ['lo', '127.0.0.1']);
    expect(() => privateAddress(everywhere, interfaces)).toThrow(
      "set the option advertise to '8.8.4.4:7946'",
    );
    expect(() => privateAddress(everywhere, machine(['lo', '127.0.0.1']))).toThrow(
      "bind to '127.0.0.1:7946' for members on this machine alone",
    );
  });

  it('is IPv6 on a machine that has nothing else', () => {
    expect(privateAddress(everywhere, machine(['eth0', 'fd00::4'])).ip).toBe('fd00::4');
  });

  it('is sought first on the interface of the default route', () => {
    const table = [
      'Iface\tDestination\tGateway\tFlags\tRefCnt\tUse\tMetric\tMask\tMTU\tWindow\tIRTT',
      'docker0\t000011AC\t00000000\t0001\t0\t0\t0\t0000FFFF\t0\t0\t0',
      'wlan0\t00000000\t0100A8C0\t0003\t0\t0\t600\t00000000\t0\t0\t0',
      'eth0\t00000000\t0100000A\t0003\t0\t0\t100\t00000000\t0\t0\t0',
      '',
    ];
    expect(defaultRoute(table.join('\n'))).toBe('eth0');
    expect(defaultRoute(table.slice(0, 2).join('\n'))).toBeUndefined();
  });
});

describe('a public address', () => {
  it.each([
    ['8.8.8.8', true],
    ['2606:4700::1111', true],
    ['::ffff:8.8.8.8', true],
    ['10.1.2.3', false],
    ['127.0.0.1', false],
    ['::1', false],
    ['fd00::1', false],
    ['169.254.1.1', false],
  ])('is one that the internet reaches (%s: %s)', (ip, expected) => {
    expect(isPublic(ip)).toBe(expected);
  });
});

function machine(...addresses: readonly (readonly [name: string, address: string])[]): Interfaces {
  const interfaces: Record<string, NonNullable<Interfaces[string]>> = {};
  for (const [name, address] of addresses) {
    const isV6 = address.includes(':');
    const common = { address, netmask: '', mac: '', cidr: null, internal: name === 'lo' };
    interfaces[name] = [
      ...(interfaces[name] ?? []),
      isV6 ? { ...common, family: 'IPv6', scopeid: 0 } : { ...common, family: 'IPv4' },
    ];
  }
  return interfaces;
}
