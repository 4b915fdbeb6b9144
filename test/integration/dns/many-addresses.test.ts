// @module-tag long

import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import type { NetworkInterfaceInfo } from 'node:os';

import { expect, it, onTestFinished, vi } from 'vitest';

import { addressSocketsMax, UdpListener } from '../../../src/ports/dns/udp-listener.ts';

it.runIf(process.platform === 'linux')(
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
