/** The thread starts whatever flags its process has, and whichever files were copied. */

import { cpSync, unlinkSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import manifest from '../../../package.json' with { type: 'json' };
import { HostProject, repository } from '../support/host-project.ts';

const inThread = (code: string): string => `
  const { isMainThread, parentPort } = require('node:worker_threads');
  const say = (text) => require('node:fs').writeSync(1, text + '\\n');
  if (!isMainThread) { ${code} }`;

const files = {
  'app.mjs': `
    import { createRequire } from 'node:module';
    import { createNode } from 'folkmoot';
    import { createRegistry } from 'folkmoot/registry';
    const node = await createNode({ bind: '127.0.0.1:0', logger: false });
    const registry = await createRegistry(node);
    const args = ['sh', '-c', 'test "$NODE_OPTIONS" = "$0"', process.env.NODE_OPTIONS ?? ''];
    await registry.register({ service: 'web', port: 1, checks: [{ script: args }] });
    await registry.waitFor('web', { healthy: 'passing', signal: AbortSignal.timeout(30_000) });
    const loaded = Object.keys(createRequire(import.meta.url).cache);
    console.log(node.state, loaded.some((path) => path.includes('piscina')) ? 'from a file' : 'from text');
    await node.shutdown();`,
  'my agent.cjs': inThread("throw new Error('the preload has run again');"),
  'posts.cjs': inThread("parentPort.postMessage({ hello: true }); say('posted');"),
  '.pnp.cjs': inThread(
    "say([require('node:tls').DEFAULT_MIN_VERSION, process.permission?.has('fs.write')]);",
  ),
};

describe('a preload', () => {
  it('does not run in the thread, whose scripts still get NODE_OPTIONS', () => {
    using project = new HostProject(files);
    const flags = [
      '-r',
      './my agent.cjs',
      '--import=./my agent.cjs',
      '--expose-gc',
      '--title',
      'web',
      '-C',
      'x',
    ];
    const NODE_OPTIONS = '--max-old-space-size=900 --require "./my agent.cjs" --use-openssl-ca';
    expect(project.node([...flags, 'app.mjs'], { NODE_OPTIONS })).toBe('alive from a file\n');
  });

  it("leaves the thread its permissions, its TLS flags and Yarn's loader", () => {
    using project = new HostProject(files);
    const known = process.allowedNodeEnvironmentFlags;
    const flags = [
      known.has('--permission') ? '--permission' : '--experimental-permission',
      ...['--allow-fs-read=*', '--allow-worker', '--allow-child-process', '--allow-net'].filter(
        (flag) => known.has(flag),
      ),
    ];
    const NODE_OPTIONS = `${flags.join(' ')} --no-warnings --tls-min-v1.3 -r ./.pnp.cjs -r "./my agent.cjs"`;
    expect(project.node(['app.mjs'], { NODE_OPTIONS })).toBe('TLSv1.3,false\nalive from a file\n');
  });
});

it.each(['folkmoot/dist/workers/hub.cjs', 'piscina', 're2js'])(
  'a node starts if a file tracer has left out %s, and others post from its thread',
  (missing) => {
    using project = new HostProject(files, Object.keys(manifest.dependencies));
    for (const name of ['package.json', 'dist']) {
      const filter = (path: string): boolean => !/(?:\.map|\.ts|agent)$/.test(path);
      cpSync(join(repository, name), project.path(`node_modules/folkmoot/${name}`), {
        recursive: true,
        filter,
      });
    }
    unlinkSync(project.path(`node_modules/${missing}`));
    const env = { PRELOADS_IN_FOLKMOOT_THREAD: 'true' };
    expect(project.node(['-r', './posts.cjs', 'app.mjs'], env)).toBe('posted\nalive from text\n');
  },
);
