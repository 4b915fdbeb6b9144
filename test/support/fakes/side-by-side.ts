/** Registries on servers of a test, as sides of a mirror. */

import { resolveServerOptions } from '../../../src/backends/settings/server-options.ts';
import { openServerRegistry } from '../../../src/backends/server-registry.ts';
import { serverSide } from '../../../src/backends/mirror/server-side.ts';
import type { Side } from '../../../src/backends/mirror/side.ts';
import type { Registry } from '../../../src/registry/api.ts';
import type { FakeServer } from './fake-backend.ts';

export function openOn(server: FakeServer, name: string): Promise<Registry> {
  const options = resolveServerOptions({ name, logger: false });
  return openServerRegistry(server.connect(), options);
}

export function sideOn(server: FakeServer): Promise<Side> {
  return serverSide((more) =>
    openServerRegistry(server.connect(), resolveServerOptions({ logger: false, ...more })),
  );
}
