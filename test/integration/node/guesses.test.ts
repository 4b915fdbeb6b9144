/** A plausible but undocumented form of a call either works, or gets an error that names the right form. */

import { beforeAll, expect, it } from 'vitest';
import { HostProject } from '../support/host-project.ts';

/** Each call, and a part of its result, error or warning. */
const guesses = [
  ["new Promise((got) => { node.on('a', ({ name }) => got(name + '!')); node.emit('a'); })", 'a!'],
  [
    "{ let n = 0; node.on('b', () => n++).unsubscribe(); await node.emit('b'); return `${n} calls`; }",
    '0 calls',
  ],
  ["node.on('member-join', nothing)", 'warning: node.on delivers only user events'],
  ["node.emit('a', '', true)", 'warning: emit ignores a boolean in the place of options'],
  ['node.ready(nothing)', 'use await'],
  ['node.setTags(Promise.resolve({}))', 'warning: A promise'],
  ['node.why(node.local).name', 'result: web-1'],
  ['typeof (await node.rtt(node.local))', 'number'],
  ['node.nearest(3)', 'Give a list of names'],
  ["F.defineEvent('a', JSON.parse)", 'warning: A definition cannot decode'],
  ["F.defineQuery('a', { '~standard': {} })", '{ request, response }'],
  ['F.coalesceEvents(500)', 'periodMs'],
  ['F.stopOnSignals(node, nothing)()', 'cleanUp'],
  ["registry.register('web', 80)", 'warning: register ignores a number'],
  ["registry.watch('web', {}, nothing)", 'watch(...).subscribe(callback)'],
  ["registry.resolve('web', 'v1')", 'Give an object with some of: tag'],
  [
    "new Promise((got) => { node.on('c', ({ payload }) => got(Buffer.from(payload))); client.emit('c', 'v1.2'); })",
    'v1.2',
  ],
  ["client.emit('c', { version: 1 })", 'JSON.stringify'],
  ["client.updateTags(new Map([['role', 'db']])).then(() => node.local.tags.get('role'))", 'db'],
  ["client.updateTags({}, 'role').then(() => node.local.tags.has('role'))", 'false'],
  ["client.members('web-1')", 'name, status, tags'],
  ["client.stream('*', nothing)", 'stream(...).subscribe(callback)'],
  ['createRegistry(Promise.resolve(node))', 'a promise that was not awaited'],
  ['node.stop(null)', 'null. Give an object with some of: timeoutMs'],
  ['node.ready(null)', 'null. Give an object with some of: signal'],
  ["registry.watch('web', null)", 'null. Give an object with some of'],
  ["new RegistryAgent(registry, 'web')", 'The URL names the service'],
  ["F.createNode({ bind: '127.0.0.1:0', seeds: '' })", '(a string)'],
  [
    "startCluster({ nodes: 1 }, F.leaveOnExit).then(() => process.listenerCount('SIGTERM') + ' listeners')",
    'result: 0 listeners',
  ],
  ['startCluster(3, nothing)', 'Write startCluster({ nodes: 3 }'],
  ['(await startCluster({ nodes: 1 }, nothing)).until(async () => false)', 'does not await'],
  [
    'node.setTags({}, { colour: 1 }).then(() => JSON.stringify(lines.at(-1)))',
    '"message":"unknown options of a call are ignored"',
  ],
  ["node.stop('SIGTERM').then(() => 'quiet')", 'result: quiet; no warning'],
] as const;

const program = `
  import * as F from 'folkmoot';
  import { RegistryAgent } from 'folkmoot/http';
  import { createRegistry } from 'folkmoot/registry';
  import { connectRpc, serveRpc } from 'folkmoot/rpc';
  import { startCluster } from 'folkmoot/testing';
  const [nothing, lines] = [() => {}, []];
  const likeWinston = { transports: [], format: {}, debug: nothing, info: nothing, error: nothing, warn: (line) => lines.push(line) };
  const node = await F.createNode({ name: 'web-1', bind: '127.0.0.1:0', logger: likeWinston });
  const registry = await createRegistry(node);
  const client = await connectRpc(F.formatAddress((await serveRpc(node, { listen: '127.0.0.1:0' })).address));
  let warning;
  process.on('warning', ({ message }) => (warning = 'warning: ' + message));
  for (const guess of [${guesses.map(([call]) => `async () => ${call}`).join(',\n')}]) {
    warning = 'no warning';
    const outcome = await guess().then((result) => 'result: ' + result, ({ message }) => message);
    await new Promise(setImmediate);
    console.log(outcome.split('\\n')[0] + '; ' + warning);
  }
  await client.close();`;

let answers: readonly string[];

beforeAll(() => {
  using project = new HostProject({ 'app.mjs': program });
  answers = project.node(['--no-warnings', 'app.mjs']).split('\n');
});

it.each(guesses.map((guess, index) => [...guess, index] as const))(
  'the guessed call %s works, or its error names the right form',
  (_, part, index) => {
    expect(answers[index]).toContain(part);
  },
);
