// @module-tag long

import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import type { NetworkInterfaceInfo } from 'node:os';

import { expect, it, onTestFinished, vi } from 'vitest';

import {
  addressSocketsMax,
  canSharePort,
  UdpListener,
} from '../../../src/ports/dns/udp-listener.ts';
import { freePort } from '../../support/machine/ports.ts';

it.runIf(canSharePort)(
  'a wildcard DNS address warns once if the machine has too many addresses',
  async () => {
    using warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
    using interfaces = vi.spyOn(os, 'networkInterfaces');
    syncBuiltinESMExports();
    onTestFinished(syncBuiltinESMExports);
    const warnings = [];
    for (const excess of [0, 1, 2]) {
      const lo = Array.from({ length: addressSocketsMax + excess }, (_, index) => ({
        address: `127.1.${index >> 8}.${index & 255}`,
      }));
      interfaces.mockReturnValue({ lo: lo as NetworkInterfaceInfo[] });
      const listener = new UdpListener({ ip: '0.0.0.0', port: 0 }, () => undefined);
      await listener.open();
      await listener.close();
      warnings.push(warn.mock.calls.length);
    }
    expect(warnings).toEqual([0, 1, 1]);
    expect(warn.mock.lastCall?.[0]).toContain('listen on one address');
  },
);

it.skipIf(canSharePort)(
  'a lone wildcard socket warns only if the machine has two addresses of one IP version',
  async () => {
    using warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
    using interfaces = vi.spyOn(os, 'networkInterfaces');
    syncBuiltinESMExports();
    onTestFinished(syncBuiltinESMExports);
    const usual = ['127.0.0.1', '::1', '10.0.0.1', 'fd00::1'].map((address) => ({ address }));
    const warnings = [];
    for (const further of [{ address: 'fe80::1', scopeid: 2 }, { address: '10.0.0.2' }]) {
      interfaces.mockReturnValue({ eth0: [...usual, further] as NetworkInterfaceInfo[] });
      const listener = new UdpListener({ ip: '0.0.0.0', port: 0 }, () => undefined);
      await listener.open();
      await listener.close();
      warnings.push(warn.mock.calls.length);
    }
    expect(warnings).toEqual([0, 1]);
    expect(warn.mock.lastCall?.[0]).toContain('listen on one address');
  },
);

it.runIf(process.platform === 'linux')(
  'a socket that asks to reuse the address cannot take the queries of a wildcard DNS port',
  async () => {
    const port = await freePort('127.0.0.1');
    const listener = new UdpListener({ ip: '0.0.0.0', port }, () => undefined);
    await listener.open();
    onTestFinished(() => listener.close());
    const other = createSocket({ type: 'udp4', reuseAddr: true });
    onTestFinished(() => void other.close());
    await expect(once(other.bind(port, '127.0.0.1'), 'listening')).rejects.toThrow('EADDRINUSE');
  },
);
