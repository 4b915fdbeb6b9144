/** The configuration keys that open an agent's registry. */

import { describe, expect, it } from 'vitest';

import type { AgentConfig } from '../../../../src/agent/config/agent-config.ts';
import { resolve } from './resolve-fixture.ts';

describe('the registry', () => {
  it('is opened if it is enabled, or has configured content', async () => {
    const services = [{ service: 'log', port: 80 }];
    expect((await resolve({ registry: true })).registry).toMatchObject({ zone: '', services: [] });
    expect((await resolve({ zone: 'z' })).registry).toMatchObject({ zone: 'z', services: [] });
    expect((await resolve({ services })).registry).toMatchObject({ zone: '', services });
    const off = await resolve({ services, registry: false });
    expect(off.registry).toBeUndefined();
    expect(off.warnings).toEqual([
      expect.stringMatching(/^The services are not registered: .*registry/),
    ]);
  });

  it.each<[AgentConfig, RegExp]>([
    [
      { services: [{ service: 'web', port: '80' as unknown as number }] },
      /services.*: web: .*port.*'80'/,
    ],
    [{ services: [{ service: 'web', port: 80, checks: [{ tcp: 'x' }] }] }, /checks\[0\]\.tcp/],
    [
      { services: Array.from({ length: 2 }, () => ({ service: 'web', port: 80 })) },
      /two services have the id/,
    ],
    [
      {
        registryServicesPerNodeMax: 64,
        services: Array.from({ length: 65 }, (_, at) => ({ service: `s${at}`, port: 80 })),
      },
      /64 at most. Raise registry_services_per_node_max/,
    ],
    [
      { services: Array.from({ length: 1_025 }, (_, at) => ({ service: `s${at}`, port: 80 })) },
      /1024 at most\. Spread them over more agents\.$/,
    ],
    [{ zone: 'z'.repeat(200) }, /zone: not valid: 'z+'\. Give a text of 0 to/],
  ])('refuses an invalid setting before the node starts', async (config, text) => {
    await expect(resolve(config)).rejects.toThrow(text);
  });
});
