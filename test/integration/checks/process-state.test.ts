/** A check behaves alike in the worker thread and inline, whatever the program changes in its process. */
// @module-tag long

import { describe, expect, it } from 'vitest';
import { certificates } from '../../support/tls/certificates.ts';
import { HostProject } from '../support/host-project.ts';

describe.each(['worker', 'inline'])('what the program changes after the start (%s)', (runtime) => {
  it.each([{}, { NODE_OPTIONS: '--require ./preload.cjs' }])(
    'reaches its running checks, with %o',
    (env) => {
      using project = new HostProject({
        'preload.cjs':
          "if (!require('node:worker_threads').isMainThread) throw new Error('again');",
        'app.mjs': `
        import { once } from 'node:events';
        import { createServer } from 'node:https';
        import tls from 'node:tls';
        import { createNode } from 'folkmoot';
        import { createRegistry } from 'folkmoot/registry';
        const server = createServer(${JSON.stringify(certificates.server)}, (_, response) => response.end());
        await once(server.listen(0, '127.0.0.1'), 'listening');
        process.env.OLD = 'old';
        const node = await createNode({ bind: '127.0.0.1:0', logger: false, runtime: '${runtime}' });
        const registry = await createRegistry(node);
        const checks = [
          { script: ['sh', '-c', 'test "$OLD$NEW" = new && test -f marker'], intervalMs: 100, timeoutMs: 30_000 },
          { http: 'https://localhost:' + server.address().port, timeoutMs: 30_000 },
        ];
        await registry.register({ service: 'web', checks });
        delete process.env.OLD;
        process.env.NEW = 'new';
        const { mkdirSync, writeFileSync } = await import('node:fs');
        mkdirSync('other');
        writeFileSync('other/marker', '');
        process.chdir('other');
        tls.setDefaultCACertificates([${JSON.stringify(certificates.ca)}]);
        await registry.waitFor('web', { healthy: 'passing', signal: AbortSignal.timeout(30_000) });
        console.log('passing');
        process.exit();`,
      });
      expect(project.node(['app.mjs'], env)).toBe('passing\n');
    },
  );
});
