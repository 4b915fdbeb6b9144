/** Runs the manual's recipe for Next.js from the packed archive: in development, under `next start`, and standalone. */

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { capture, root } from '../run.mjs';
import { Program } from './project.mjs';
import { freePort } from './trials.mjs';

const guide = readFileSync(join(root, 'docs/guides/SERVICES.md'), 'utf8');
const [recipe] = /^\/\/ lib\/cluster\.js\n.*?(?=^```)/ms.exec(guide);
const [external] = /serverExternalPackages: [^`]*/.exec(guide);

const files = {
  'package.json': '{}',
  'next.config.js': `module.exports = { output: 'standalone', outputFileTracingRoot: __dirname, ${external} };`,
  'lib/cluster.js': recipe.replace(
    'createNode({',
    "createNode({ name: process.env.NAME, bind: '127.0.0.1:0',",
  ),
  'app/route.js': `
    import { cluster } from '../lib/cluster.js';
    export const dynamic = 'force-dynamic';
    export async function GET(request) {
      const { node, registry } = await cluster();
      await registry.ready();
      if (request.url.includes('slow')) {
        const signalled = new Promise((resolve) => process.once('SIGTERM', () => setTimeout(resolve, 1_000)));
        console.log('a request is running');
        await signalled;
      }
      return new Response(node.state);
    }`,
};

const next = 'node_modules/next/dist/bin/next';
const modes = {
  start: [next, 'start', '-H', '127.0.0.1'],
  standalone: ['../image/server.js'],
  dev: [next, 'dev', '-H', '127.0.0.1'],
};
const env = { ...process.env, NEXT_TELEMETRY_DISABLED: '1', NO_COLOR: '1', HOSTNAME: '127.0.0.1' };

/** Rejects at the first mode that fails. */
export async function tryNext() {
  // Outside the repository, whose `node_modules` would supply what the file tracer has missed.
  const home = mkdtempSync(join(tmpdir(), 'folkmoot-next-'));
  const cwd = join(home, 'project');
  const { createNode } = await import('../../dist/index.js');
  const peer = await createNode({
    name: 'peer',
    bind: '127.0.0.1:0',
    label: 'shop',
    logger: false,
  });
  try {
    build(cwd);
    renameSync(join(cwd, '.next/standalone'), join(home, 'image'));
    for (const mode of Object.keys(modes)) {
      await serve(mode, cwd, peer);
      console.log(`Next.js, ${mode}: works`);
    }
  } finally {
    await peer.shutdown();
    rmSync(home, { recursive: true, maxRetries: 5 });
  }
}

function build(cwd) {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(cwd, name)), { recursive: true });
    writeFileSync(join(cwd, name), text);
  }
  const run = (command, ...args) => {
    const { ok, text, stdout } = capture(command, args, { cwd, env });
    assert.ok(ok, text);
    return stdout;
  };
  const [archive] = /\S+\.tgz/.exec(run('npm', 'pack', '--ignore-scripts', root));
  run(
    'npm',
    'install',
    '--prefix=.',
    '--ignore-scripts',
    '--no-audit',
    `./${archive}`,
    'next@16',
    'react@19',
    'react-dom@19',
  );
  run(process.execPath, next, 'build');
}

async function serve(mode, cwd, peer) {
  const port = await freePort();
  const own = { NAME: mode, PORT: `${port}`, SEEDS: `127.0.0.1:${peer.address.port}` };
  const child = spawn(process.execPath, modes[mode], { cwd, env: { ...env, ...own } });
  const ended = once(child, 'exit');
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (output += text));
  const program = new Program(child, () => output);
  const get = (query) =>
    fetch(`http://127.0.0.1:${port}/?${query}`).then((response) => response.text());
  try {
    await program.says(/Ready/);
    assert.equal(await get('quick'), 'alive', output);
    // In development, Next.js waits for no request.
    const running = mode === 'dev' ? undefined : get('slow');
    if (running !== undefined) await program.says(/a request is running/);
    child.kill('SIGTERM');
    if (running !== undefined) assert.equal(await running, 'alive');
    await ended;
    if (running !== undefined) assert.equal(peer.members.get(mode)?.status, 'left');
  } finally {
    child.kill('SIGTERM');
    await ended;
  }
}
