/** The thread starts whatever flags its process has, and whichever files were copied. */
// @module-tag long

import { cpSync, realpathSync, unlinkSync } from 'node:fs';
import { join } from 'node:path';
import tls from 'node:tls';
import { describe, expect, it } from 'vitest';
import manifest from '../../../package.json' with { type: 'json' };
import { certificates } from '../../support/tls/certificates.ts';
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

function copyPackage(project: HostProject): void {
  for (const name of ['package.json', 'dist']) {
    const filter = (path: string): boolean => !/(?:\.map|\.ts|agent)$/.test(path);
    // Among a release's files, `dist` is a link. A copy of that link would let this test damage the real build.
    cpSync(realpathSync(join(repository, name)), project.path(`node_modules/folkmoot/${name}`), {
      recursive: true,
      filter,
    });
  }
}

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

  const ca = JSON.stringify(certificates.ca);
  const patch = `const { createSecureContext: create } = tls; tls.createSecureContext = (options) => create({ ...options, ca: ${ca} });`;
  const trusting = {
    'a patch': patch,
    'a patch after the start': `process.once('started', () => { ${patch} });`,
    'the native context': `Object.getPrototypeOf(tls.createSecureContext().context).addRootCerts = function () { this.addCACert(${ca}); };`,
    ...('setDefaultCACertificates' in tls && {
      'the defaults': `tls.setDefaultCACertificates([${ca}]);`,
    }),
  };

  it.each(Object.entries(trusting))('gives its certificate to a check through %s', (_, code) => {
    using project = new HostProject({
      'trust.cjs': `const tls = require('node:tls'); ${code}`,
      'app.mjs': `
        import { once } from 'node:events';
        import { createServer } from 'node:https';
        import { createNode } from 'folkmoot';
        import { createRegistry } from 'folkmoot/registry';
        const server = createServer(${JSON.stringify(certificates.server)}, (_, response) => response.end());
        await once(server.listen(0, '127.0.0.1'), 'listening');
        const { port } = server.address();
        const registry = await createRegistry(await createNode({ bind: '127.0.0.1:0', logger: false }));
        process.emit('started');
        await registry.register({ service: 'web', port, checks: [{ http: 'https://localhost:' + port }] });
        await registry.waitFor('web', { healthy: 'passing', signal: AbortSignal.timeout(30_000) });
        console.log('passing');
        process.exit();`,
    });
    expect(project.node(['--import', './trust.cjs', 'app.mjs'])).toBe('passing\n');
  });

  const wrap = 'const { lookup } = dns; dns.lookup = (...args) => lookup(...args);';

  it.each([
    { does: 'replaces the resolver', code: wrap, runs: true },
    { does: 'allows older TLS', code: "tls.DEFAULT_MIN_VERSION = 'TLSv1';", runs: true },
    { does: 'forbids newer TLS', code: "tls.DEFAULT_MAX_VERSION = 'TLSv1.2';", runs: true },
    { does: 'sets ciphers', code: "tls.DEFAULT_CIPHERS += ':@SECLEVEL=0';", runs: true },
    { does: 'sets a curve', code: "tls.DEFAULT_ECDH_CURVE = 'X25519';", runs: true },
    { does: 'only traces look-ups', code: `${wrap} dns.lookup.__original = lookup;`, runs: false },
    { does: 'is kept out by the variable', code: wrap, chosen: 'false', runs: false },
    { does: 'is let in by another spelling', code: '', chosen: 'True', runs: true },
    {
      does: 'defeats the comparison',
      code: 'dns.lookup.toString = () => { throw 1; };',
      runs: true,
    },
  ])('runs in the thread if it $does: $runs', ({ code, chosen = '', runs }) => {
    const modules = "const tls = require('node:tls'), dns = require('node:dns/promises');";
    using project = new HostProject({
      ...files,
      'own.cjs': modules + code + inThread("say('again');"),
    });
    const env = { PRELOADS_IN_FOLKMOOT_THREAD: chosen };
    expect(project.node(['-r', './own.cjs', 'app.mjs'], env)).toBe(
      `${runs ? 'again\n' : ''}alive from a file\n`,
    );
  });

  it('is not decided by a misspelt variable', () => {
    using project = new HostProject({
      ...files,
      'app.mjs': `
        import { createNode } from 'folkmoot';
        await createNode({ bind: '127.0.0.1:0' }).catch(({ code, message }) => console.log(code, message));
        process.exit();`,
    });
    const env = { PRELOADS_IN_FOLKMOOT_THREAD: 'ture' };
    expect(project.node(['-r', './my agent.cjs', 'app.mjs'], env)).toMatch(
      /^ERR_OPTION .*PRELOADS_IN_FOLKMOOT_THREAD.*'ture'. Give true or false/,
    );
  });

  it("leaves the thread its permissions, its TLS flags and Yarn's loader", () => {
    using project = new HostProject(files);
    const flags = '--permission --allow-fs-read=* --allow-worker --allow-child-process --allow-net';
    const NODE_OPTIONS = `${flags} --no-warnings --tls-min-v1.3 -r ./.pnp.cjs -r "./my agent.cjs"`;
    expect(project.node(['app.mjs'], { NODE_OPTIONS })).toBe('TLSv1.3,false\nalive from a file\n');
  });
});

it.each(['folkmoot/dist/workers/hub.cjs', 'piscina', 're2js'])(
  'a node starts if a file tracer has left out %s, and others post from its thread',
  (missing) => {
    using project = new HostProject(files, Object.keys(manifest.dependencies));
    copyPackage(project);
    unlinkSync(project.path(`node_modules/${missing}`));
    const env = { PRELOADS_IN_FOLKMOOT_THREAD: 'true' };
    expect(project.node(['-r', './posts.cjs', 'app.mjs'], env)).toBe('posted\nalive from text\n');
  },
);

it.each([
  ['ERR_WORKER', '--allow-net', 'a file'],
  ['ERR_WORKER', '--allow-net', 'text'],
  ['ERR_BIND', '--allow-worker', 'a file'],
])(
  'under --permission, %s names all flags if there is only %s (thread from %s)',
  (code, flag, from) => {
    const app = `
    import { createNode } from 'folkmoot';
    await createNode({ bind: '127.0.0.1:0' }).catch(({ code, message }) => console.log(code, message));`;
    using project = new HostProject({ 'app.mjs': app }, Object.keys(manifest.dependencies));
    copyPackage(project);
    if (from === 'text') unlinkSync(project.path('node_modules/piscina'));
    const flags = ['--permission', '--no-warnings', '--allow-fs-read=*', flag];
    expect(project.node([...flags, 'app.mjs'])).toMatch(
      new RegExp(`^${code} .*needs --allow-worker, --allow-net, and --allow-fs-read`),
    );
  },
);

it('under --permission, a node compacts its snapshot and saves its keys', () => {
  const [key, next] = [1, 2].map((byte) => Buffer.alloc(16, byte).toString('base64'));
  using project = new HostProject({
    keyring: JSON.stringify([key]),
    snapshot: 'clock: 1\n'.repeat(20_000),
    'app.mjs': `
      import { readFileSync, statSync } from 'node:fs';
      import { createNode } from 'folkmoot';
      const node = await createNode({ bind: '127.0.0.1:0', logger: false, snapshot: 'snapshot', keyringFile: 'keyring' });
      await node.keys.install('${next}');
      await node.stop();
      console.log(JSON.parse(readFileSync('keyring')).length, statSync('snapshot').size < 1_000);`,
  });
  const flags = '--permission --allow-fs-read=* --allow-fs-write=* --allow-worker --allow-net';
  expect(project.node([...flags.split(' '), '--no-warnings', 'app.mjs'])).toBe('2 true\n');
});
