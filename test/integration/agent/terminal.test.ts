/** What the subcommands print on a terminal, which `script` provides. A pipe gets only the results. */
// @module-tag long

import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { hasTerminals } from '../../support/machine/host.ts';
import { startFolkmootAgent } from '../../support/agents/folkmoot-agent.ts';
import type { FolkmootAgent } from '../../support/agents/folkmoot-agent.ts';
import { folkmoot, Session } from '../../support/commands/session.ts';

const escape = '\u001B[';

let agent: FolkmootAgent;

beforeAll(async () => {
  agent = await startFolkmootAgent({ name: 'a', flags: ['-tag=role=web'] });
});

afterAll(async () => {
  await agent[Symbol.asyncDispose]();
});

function open(
  line: string,
  { isOnTerminal = true, ...environment }: { isOnTerminal?: boolean; NO_COLOR?: string } = {},
): Session {
  // In place of the shell: one that stays between would be ended by the Ctrl-C that is for us.
  const command = `exec ${folkmoot} ${line}`;
  return new Session(
    command,
    { FOLKMOOT_RPC_ADDR: agent.rpcAddress, ...environment },
    isOnTerminal,
  );
}

async function textOf(session: Session): Promise<string> {
  expect(await session.exitCode, session.text).toBe(0);
  return session.text.replaceAll('\r\n', '\n');
}

describe.runIf(hasTerminals).concurrent('a terminal', () => {
  it('gets a table with a header and optional colours, while a pipe gets plain lines', async () => {
    const line = `a  ${agent.address}  alive  role=web\n`;
    expect(await textOf(open('members', { isOnTerminal: false }))).toBe(line);
    const table = await textOf(open('members'));
    expect(table).toContain(`${escape}1mNAME`);
    expect(table).toContain(`${escape}32malive`);
    const plain = await textOf(open('members', { NO_COLOR: '1' }));
    expect(plain).toMatch(/^NAME {2}ADDRESS +STATUS {2}TAGS\na {5}127\S+ +alive {3}role=web\n$/);
  });

  it('gets no control character of a name, a tag or a payload from any subcommand', async () => {
    const name = `b${escape}31m\u009B1m\nFORGED`;
    await using odd = await startFolkmootAgent({ name, flags: [`-tag=k=${name}`, '-registry'] });
    const environment = { FOLKMOOT_RPC_ADDR: odd.rpcAddress, NO_COLOR: '1', N: name };
    const start = (line: string) => new Session(`exec ${folkmoot} ${line}`, environment);
    await odd.rpc((client) => client.ask('folkmoot-register', { service: 'web', tags: [name] }));
    const lines = ['rtt "$N"', 'info', 'why "$N"', 'services', 'resolve -format=json web'];
    const texts = await Promise.all(lines.map((line) => textOf(start(line))));
    const monitor = start('monitor');
    await monitor.shows('member-join');
    await odd.rpc((client) => client.emit('e', Buffer.from('\u009B31m'), { coalesce: false }));
    await monitor.shows('Payload');
    monitor.type('\u0003');
    for (const text of [...texts, await textOf(monitor)]) {
      expect(text).toContain('FORGED');
      expect(text).not.toContain(`${escape}31m`);
      expect(text).not.toMatch(/\u009B|^FORGED/m);
    }
  });

  it('follows the members in place, and is as it was after Ctrl-C, with exit code 0', async () => {
    await using own = await startFolkmootAgent({ name: 'b' });
    const watching = open(`members -watch -rpc-addr=${own.rpcAddress}`);
    await watching.shows('alive');
    expect(watching.text).toContain(`${escape}?1049h`);
    await own.rpc((client) => client.updateTags({ dc: 'east' }, []));
    await watching.shows('dc=east');
    watching.type('\u0003');
    expect((await textOf(watching)).endsWith(`${escape}?1049l`)).toBe(true);
  });

  it('shows the progress of a request and then erases it, but not in a pipe', async () => {
    const query = 'query -timeout=500ms nobody';
    const answer = "Query 'nobody' dispatched\nAck from 'a'\nTotal Acks: 1\nTotal Responses: 0\n";
    expect(await textOf(open(query, { isOnTerminal: false }))).toBe(answer);
    const shown = await textOf(open(query));
    expect(shown).toContain('waiting for answers');
    expect(shown.endsWith(`${escape}2K`)).toBe(true);
  });
});
