/** Which addresses lead a node back to itself, so that one list of seeds serves all machines. */

import { describe, expect, it } from 'vitest';

import type { Interfaces } from '../../../../src/node/joining/advertise.ts';
import { ownAddresses } from '../../../../src/node/joining/own-addresses.ts';

const common = { netmask: '', mac: '', cidr: null, internal: false };
const interfaces = (): Interfaces => ({
  lo: [{ ...common, address: '127.0.0.1', family: 'IPv4', internal: true }],
  eth0: [
    { ...common, address: '10.0.0.5', family: 'IPv4' },
    { ...common, address: 'fe80::5', family: 'IPv6', scopeid: 2 },
  ],
});

const port = 7_946;

describe('a node that listens everywhere', () => {
  const bound = { ip: '0.0.0.0', port };
  const isOwn = ownAddresses(
    { bound, advertised: { ip: '203.0.113.7', port: 17_946 } },
    interfaces,
  );

  it.each([
    '127.0.0.1',
    '127.0.1.1',
    '::1',
    '0.0.0.0',
    '::',
    '10.0.0.5',
    '::ffff:10.0.0.5',
    'fe80::5',
  ])('recognises %s with its port as its own address', (ip) => {
    expect(isOwn({ ip, port })).toBe(true);
    expect(isOwn({ ip, port: 7_947 })).toBe(false);
  });

  it('recognises its advertised address, but no other IP or port', () => {
    expect(isOwn({ ip: '203.0.113.7', port: 17_946 })).toBe(true);
    expect(isOwn({ ip: '::ffff:203.0.113.7', port: 17_946 })).toBe(true);
    expect(isOwn({ ip: '203.0.113.7', port })).toBe(false);
    expect(isOwn({ ip: '10.0.0.6', port })).toBe(false);
  });

  it('knows loopback also while the system lists no interfaces', () => {
    const fails = (): never => {
      throw new Error('EMFILE');
    };
    const own = ownAddresses({ bound, advertised: { ip: '10.0.0.5', port } }, fails);
    expect(own({ ip: '127.0.0.1', port })).toBe(true);
    expect(own({ ip: '10.0.0.6', port })).toBe(false);
  });
});

describe('a node that listens at one address', () => {
  it('does not take the other addresses of its machine as its own', () => {
    const bound = { ip: '127.0.0.2', port };
    const isOwn = ownAddresses({ bound, advertised: bound }, interfaces);
    expect(isOwn({ ip: '127.0.0.2', port })).toBe(true);
    expect(isOwn({ ip: '127.0.0.1', port })).toBe(false);
    expect(isOwn({ ip: '10.0.0.5', port })).toBe(false);
  });
});
