/** A plausible but undocumented form of a call either works, or gets an error that names the right form. */

import { beforeAll, expect, it } from 'vitest';
import { HostProject } from '../support/host-project.ts';

/** Each call, and a part of its result or error. */
const guesses = [
  ["new Promise((got) => { node.on('a', ({ name }) => got(name + '!')); node.emit('a'); })", 'a!'],
  [
    "{ let n = 0; node.on('b', () => n++).unsubscribe(); await node.emit('b'); return `${n} calls`; }",
    '0 calls',
  ],
  ["node.on('member-join', nothing)", 'node.on delivers only user events'],
  ["node.emit('a', '', true)", 'Give an object with some of: coalesce'],
  ['node.ready(nothing)', 'use await'],
  ['node.setTags(Promise.resolve({}))', 'Give an object or Map of strings'],
  ['node.why(node.local).name', 'result: web-1'],
  ['typeof (await node.rtt(node.local))', 'number'],
  ['node.nearest(3)', 'Give a list of names'],
  ["F.defineEvent('a', JSON.parse)", 'Give a Standard Schema'],
  ["F.defineQuery('a', { '~standard': {} })", '{ request, response }'],
  ['F.coalesceEvents(500)', 'periodMs'],
  ['F.stopOnSignals(node, nothing)()', 'cleanUp'],
  ["registry.register('web', 80)", 'Give an object with some of: id, port'],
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
  ["client.updateTags('role')", "Give tags such as { role: 'web' }"],
  ['node.join([], { colour: 1 })', 'There is no option join.colour'],
  ['node.setTags({}, { colour: 1 })', 'There is no option setTags.colour'],
  ["node.forceLeave('a', { colour: 1 })", 'There is no option forceLeave.colour'],
  ['node.nearest([], { colour: 1 })', 'There is no option nearest.colour'],
  ['node.recording({ colour: 1 })', 'There is no option recording.colour'],
  ['node.leave({ colour: 1 })', 'There is no option leave.colour'],
  ['node.stop({ colour: 1 })', 'There is no option stop.colour'],
  ['node.stop(5000)', 'Give an object with some of: timeoutMs'],
  ["node.leave('SIGTERM').then(() => 'quiet')", 'result: quiet'],
  ["node.stop('SIGTERM').then(() => 'quiet')", 'result: quiet'],
] as const;

const program = `
  import * as F from 'folkmoot';
  import { RegistryAgent } from 'folkmoot/http';
  import { createRegistry } from 'folkmoot/registry';
  import { connectRpc, serveRpc } from 'folkmoot/rpc';
  import { startCluster } from 'folkmoot/testing';
  const nothing = () => {};
  const node = await F.createNode({ name: 'web-1', bind: '127.0.0.1:0' });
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
    expect(answers[index]).toMatch(/; no warning$/);
  },
);
