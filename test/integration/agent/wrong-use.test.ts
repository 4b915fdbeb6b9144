/** A beginner's mistake on the command line gets a message on standard error that says what to do. */

import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';

import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { startFolkmootAgent } from '../../support/agents/folkmoot-agent.ts';
import type { FolkmootAgent } from '../../support/agents/folkmoot-agent.ts';
import { freePort } from '../../support/machine/ports.ts';

const program = fileURLToPath(new URL('../../../dist/agent/main.js', import.meta.url));

interface Outcome {
  readonly exitCode: unknown;
  readonly out: string;
  readonly err: string;
}

function folkmoot(line: string, environment: Readonly<Record<string, string>>): Promise<Outcome> {
  const args = line === '' ? [] : line.split(' ');
  const env = { ...process.env, ...environment };
  return new Promise((resolve) => {
    const options = { env, timeout: 60_000 };
    execFile(process.execPath, [program, ...args], options, (error, out, err) => {
      resolve({ exitCode: error === null ? 0 : error.code, out, err });
    });
  });
}

let agent: FolkmootAgent;
let dead = '';

beforeAll(async () => {
  agent = await startFolkmootAgent({ name: 'a', config: { rpc_auth: 'sesame' } });
  dead = `127.0.0.1:${await freePort('127.0.0.1')}`;
});

afterAll(async () => {
  await agent[Symbol.asyncDispose]();
});

const none =
  /The RPC port of the agent at .*ECONNREFUSED.*connection refused.*Check that an agent runs there/;
const keyless = /Give the agent's rpc_auth by FOLKMOOT_RPC_AUTH or -rpc-auth/;

describe.concurrent('the command line', () => {
  it.each<[line: string, exitCode: number, err: RegExp]>([
    ['', 127, /^Usage: folkmoot <command>/],
    ['membres', 127, /unknown command 'membres'\n\(Did you mean members\?\)/],
    ['members -bogus', 1, /unknown option '--bogus'\nAdd --help to see the valid flags/],
    ['query -timeout=soon x', 1, /"soon" for flag -timeout: give a duration, such as 500ms/],
    ['join', 1, /At least one address.*\nFor flags and examples, run: folkmoot join --help/],
    ['completion tcsh', 1, /Say which shell: bash, zsh or fish/],
    ['members -rpc-addr=a:b:c', 1, /'a:b:c' is no RPC address: give host:port, such as/],
    [
      'members -rpc-addr=no-such-host.invalid:7373',
      1,
      /(?:ENOTFOUND|EAI_AGAIN).*Check that an agent runs/,
    ],
    ['agent -config-file=/nowhere/a.json', 1, /\/nowhere\/a\.json: .*no such file/],
    ['start --bind nowhere', 1, /--bind .*'nowhere'.* Give an IP address/],
  ])('`folkmoot %s` ends with %i and says what to do', async (line, exitCode, err) => {
    const outcome = await folkmoot(line, { FOLKMOOT_RPC_ADDR: dead });
    expect(outcome).toMatchObject({ exitCode, out: '' });
    expect(outcome.err).toMatch(err);
    expect(outcome.err).not.toMatch(/^\s+at .*:\d+:\d+\)?$/m);
  });

  it.each(['members', 'event x', 'monitor', 'doctor', 'services', 'leave'])(
    '`folkmoot %s` says where it looked for an agent that is not there',
    async (line) => {
      const outcome = await folkmoot(line, { FOLKMOOT_RPC_ADDR: dead });
      expect(outcome).toMatchObject({ exitCode: 1, out: '' });
      expect(outcome.err).toMatch(none);
      expect(outcome.err).toContain(dead);
    },
  );

  it.each([
    ['no key', {}, /^Error retrieving members: Authentication required\n/],
    [
      'another key',
      { FOLKMOOT_RPC_AUTH: 'x' },
      /^Error connecting .*: Invalid authentication token/,
    ],
  ])('with %s for an agent that wants one says how to give it', async (_what, key, err) => {
    const outcome = await folkmoot('members', { FOLKMOOT_RPC_ADDR: agent.rpcAddress, ...key });
    expect(outcome).toMatchObject({ exitCode: 1, out: '' });
    expect(outcome.err).toMatch(err);
    expect(outcome.err).toMatch(keyless);
  });

  it('that dials the gossip port instead of the RPC port names the mistake', async () => {
    const outcome = await folkmoot('members', { FOLKMOOT_RPC_ADDR: agent.address });
    expect(outcome).toMatchObject({ exitCode: 1, out: '' });
    expect(outcome.err).toMatch(/closed the connection.*this is its RPC port \(7373 by default\)/);
  });
});
