/** Registries on servers of a test, as sides of a mirror. */

import { resolveServerOptions } from '../../../src/backends/settings/server-options.ts';
import { openServerRegistry } from '../../../src/backends/server-registry.ts';
import { serverAdapter } from '../../../src/backends/mirror/server-adapter.ts';
import type { RegistryAdapter } from '../../../src/backends/mirror/registry-adapter.ts';
import type { Registry } from '../../../src/registry/api.ts';
import type { FakeServer } from './fake-backend.ts';

export function openOn(server: FakeServer, name: string): Promise<Registry> {
  const options = resolveServerOptions({ name, logger: false });
  return openServerRegistry(server.connect(), options);
}

export function adapterOn(server: FakeServer): Promise<RegistryAdapter> {
  return serverAdapter((more) =>
    openServerRegistry(server.connect(), resolveServerOptions({ logger: false, ...more })),
  );
}
