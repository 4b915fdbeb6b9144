/** `folkmoot top` on a terminal, and into a pipe. */

import { afterAll, beforeAll, expect, it } from 'vitest';

import { Resources } from '../../support/processes/resources.ts';
import { hasTerminals } from '../../support/machine/host.ts';
import { startFolkmootAgent } from '../../support/agents/folkmoot-agent.ts';
import type { FolkmootAgent } from '../../support/agents/folkmoot-agent.ts';
import { folkmoot, Session } from '../../support/commands/session.ts';

const leaveScreen = '\u001B[?1049l';

const resources = new Resources();
let agent: FolkmootAgent;
let other: FolkmootAgent;

beforeAll(async () => {
  const config = { services: [{ service: 'web', port: 80, checks: [{ ttlMs: 60_000 }] }] };
  agent = resources.add(await startFolkmootAgent({ name: 'a', config }));
  other = resources.add(await startFolkmootAgent({ name: 'b', flags: [`-join=${agent.address}`] }));
});

afterAll(() => resources[Symbol.asyncDispose]());

const open = (line: string, isOnTerminal = true): Session =>
  new Session(line, { FOLKMOOT_RPC_ADDR: agent.rpcAddress }, isOnTerminal);

it.runIf(hasTerminals)(
  'folkmoot top follows the cluster within the window until q, and leaves the terminal as it was',
  async () => {
    const size = 'stty rows 12 columns 60';
    const session = open(`${size}; stty -g; ${folkmoot} top; echo "ended with $?"; stty -g`);
    await session.shows('a sees 2 members: 2 alive');
    await session.shows('a: ttl critical');
    await other.kill();
    await session.shows('1 failed');
    expect(session.text).not.toContain('ended');
    session.type('xq');
    expect(await session.exitCode).toBe(0);
    expect(session.text).toContain('ended with 0');
    const settings = session.text.match(/^[\da-f]+(?::[\da-f]+){10,}/gm);
    expect(settings).toHaveLength(2);
    expect(settings?.[1]).toBe(settings?.[0]);
    expect(session.text).toMatch(/\?1049l\s*ended/);
  },
);

it.runIf(hasTerminals)('folkmoot top exits with 0 at Ctrl-C and at SIGTERM', async () => {
  const byKey = open(`${folkmoot} top; echo "ended with $?"`);
  await byKey.shows('a sees');
  byKey.type('\u0003');
  await byKey.shows('ended with 0');
  const bySignal = open(`echo "process $$"; exec ${folkmoot} top`);
  await bySignal.shows('a sees');
  process.kill(Number(/process (\d+)/.exec(bySignal.text)?.[1]), 'SIGTERM');
  expect(await bySignal.exitCode).toBe(0);
  expect(bySignal.text).toContain(leaveScreen);
});

it.runIf(hasTerminals)('folkmoot top -once wraps between words on a terminal', async () => {
  const session = open(`stty columns 24; NO_COLOR=1 ${folkmoot} top -once`);
  expect(await session.exitCode).toBe(0);
  expect(session.text).toMatch(/^down {2}web {2}0\/1 {2}a: ttl\r?\n {2}critical\r?$/m);
  expect(session.text).not.toMatch(/.{25}/);
});

it('folkmoot top prints the cluster once into a pipe, as plain lines', async () => {
  const piped = open(`${folkmoot} top`, false);
  expect(await piped.exitCode).toBe(0);
  expect(piped.text).toMatch(
    /^\S+ {2}a sees 2 members: [^]*\ndown {2}web {2}0\/1 {2}a: ttl critical\n/,
  );
  expect(piped.text).not.toContain('\u001B');
});

it.runIf(hasTerminals)(
  'folkmoot top returns to the normal screen to report that the agent has ended',
  async () => {
    const session = open(`${folkmoot} top; echo "ended with $?"`);
    await session.shows('a sees');
    await agent.kill();
    await session.shows('ended with 1');
    const [, after] = session.text.split(leaveScreen);
    expect(after).toContain('the agent closed the connection');
  },
);
