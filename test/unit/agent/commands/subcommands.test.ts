// @module-tag io

import { afterEach, beforeEach, describe, expect, it } from 'vitest';

import { Deferred } from '../../../../src/utils/deferred.ts';
import { waitFor } from '../../../support/results/wait-for.ts';
import { namedMember } from '../../../support/fakes/scripted-backend.ts';
import type { Cli } from '../../../support/commands/cli.ts';
import { openCli } from '../../../support/commands/cli.ts';

let cli: Cli;

beforeEach(async () => {
  cli = await openCli();
});

afterEach(async () => {
  await cli[Symbol.asyncDispose]();
});

const key = 'ZNiJaW13SqmHI02RIUDYJOqTpMG8XuWRTI50ppcywVw=';
const otherKey = 'A3eSqH/PmQTjS8mmep8IJ3bFQZxsiW12+kxDMfNIl6U=';
const answers = { nodes: 2, errors: 0, responses: 2, error: '', messages: new Map(), keys: null };

describe('event', () => {
  // Go: TestEventCommandRun_noEvent
  it('needs a name', async () => {
    const { exitCode, out, err } = await cli.run('event');
    expect({ exitCode, out }).toEqual({ exitCode: 1, out: '' });
    expect(err).toContain('An event name must be specified.');
  });

  // Go: TestEventCommandRun_tooMany
  it('takes a name and a payload only', async () => {
    const { exitCode, err } = await cli.run('event a b c');
    expect(exitCode).toBe(1);
    expect(err).toContain('Too many command line arguments');
  });

  it('is sent with its payload, and is coalescable by default', async () => {
    const sent = await cli.run('event deploy 4f2a');
    const out = "Event 'deploy' dispatched! Coalescing enabled: true\n";
    expect(sent).toEqual({ exitCode: 0, out, err: '' });
    for (const line of ['-coalesce=false x', '--coalesce=F x', 'x -coalesce=0']) {
      expect((await cli.run(`event ${line}`)).out).toContain('Coalescing enabled: false');
    }
    expect(cli.backend.asked[0]).toBe('event deploy 4 true');
  });

  it('takes a payload that looks like a flag', async () => {
    expect((await cli.run('event deploy -5')).exitCode).toBe(0);
    expect((await cli.run('event -- -x -coalesce')).out).toContain("Event '-x' dispatched");
    expect(cli.backend.asked).toEqual(['event deploy 2 true', 'event -x 9 true']);
  });

  it('prints the agent’s error if the agent refuses', async () => {
    cli.backend.refusal = 'too large';
    const err = 'Error sending event: too large\n';
    expect(await cli.run('event a')).toEqual({ exitCode: 1, out: '', err });
  });
});

describe('force-leave', () => {
  // Go: TestForceLeaveCommandRun
  it('counts a failed member as left', async () => {
    cli.backend.memberList = [namedMember('b', 'failed')];
    expect(await cli.run('force-leave b')).toEqual({ exitCode: 0, out: '', err: '' });
    expect(cli.backend.asked).toEqual(['force-leave b false']);
  });

  // Go: TestForceLeaveCommandRun_noAddrs
  it('needs exactly one name', async () => {
    for (const line of ['force-leave', 'force-leave a b']) {
      const { exitCode, err } = await cli.run(line);
      expect(exitCode).toBe(1);
      expect(err).toContain('A node name must be specified to force leave.');
    }
  });

  // Go: TestForceLeaveCommandRun_prune
  it('prunes when asked to', async () => {
    expect((await cli.run('force-leave -prune b')).exitCode).toBe(0);
    expect(cli.backend.asked).toEqual(['force-leave b true']);
  });
});

describe('info', () => {
  beforeEach(() => {
    cli.backend.statSections = new Map([
      ['tags', new Map()],
      ['runtime', new Map([['os', 'linux']])],
      ['agent', new Map([['name', 'a']])],
    ]);
  });

  // Go: TestInfoCommandRun
  it('shows the sections and their values sorted', async () => {
    const out = 'agent:\n\tname = a\nruntime:\n\tos = linux\ntags:\n';
    expect(await cli.run('info')).toEqual({ exitCode: 0, out, err: '' });
  });

  it('shows them as JSON', async () => {
    const { out } = await cli.run('info -format=json');
    expect(out).toBe(
      '{\n  "agent": {\n    "name": "a"\n  },\n  "runtime": {\n    "os": "linux"\n  },\n  "tags": {}\n}\n',
    );
  });

  it('refuses another format', async () => {
    const err = 'Encoding error: Invalid output format "xml": give text or json\n';
    expect(await cli.run('info --format xml')).toEqual({ exitCode: 1, out: '', err });
  });
});

describe('join', () => {
  // Go: TestJoinCommandRun
  it('says how many were reached', async () => {
    cli.backend.joined = 2;
    const out = 'Successfully joined cluster by contacting 2 nodes.\n';
    expect(await cli.run('join -replay 10.0.0.1 10.0.0.2')).toEqual({ exitCode: 0, out, err: '' });
    expect(cli.backend.asked).toEqual(['join 10.0.0.1 10.0.0.2 true']);
  });

  // Go: TestJoinCommandRun_noAddrs
  it('needs an address', async () => {
    const { exitCode, err } = await cli.run('join');
    expect(exitCode).toBe(1);
    expect(err).toContain('At least one address to join must be specified.');
  });
});

describe('keygen', () => {
  it.each(['keygen -bogus', 'version -bogus'])('refuses an unknown flag: %s', async (line) => {
    const { exitCode, out, err } = await cli.run(line);
    expect({ exitCode, out }).toEqual({ exitCode: 1, out: '' });
    expect(err).toContain("unknown option '--bogus'");
  });

  // Go: TestKeygenCommand
  it('prints 32 random bytes in base64', async () => {
    const { exitCode, out } = await cli.run('keygen');
    expect(exitCode).toBe(0);
    expect(Buffer.from(out.trim(), 'base64')).toHaveLength(32);
    expect((await cli.run('keygen')).out).not.toBe(out);
  });
});

describe('keys', () => {
  // Go: TestKeysCommandRun_InstallKey, TestKeysCommandRun_UseKey, TestKeysCommandRun_RemoveKey
  it('are installed, used and removed', async () => {
    cli.backend.keyReport = answers;
    const install = '==> Installing key on all members...\n==> Successfully installed key!\n';
    expect(await cli.run(`keys -install=${key}`)).toEqual({ exitCode: 0, out: install, err: '' });
    expect((await cli.run(`keys -use=${key}`)).out).toBe(
      '==> Changing primary key on all members...\n==> Successfully changed primary key!\n',
    );
    expect((await cli.run(`keys -remove=${key}`)).out).toBe(
      '==> Removing key on all members...\n==> Successfully removed key!\n',
    );
    const list = ['stats', 'list '];
    expect(cli.backend.asked).toEqual([
      `install ${key}`,
      ...list,
      `use ${key}`,
      ...list,
      `remove ${key}`,
    ]);
  });

  it('are not used if a member lacks them, also at a server that lacks folkmoot-keys', async () => {
    cli.backend.statSections = new Map([['agent', new Map([['release', '0.14.0']])]]);
    cli.backend.keyReport = { ...answers, keys: new Map([[key, 1]]) };
    const { exitCode, err } = await cli.run(`keys -use=${key}`);
    expect(exitCode).toBe(1);
    expect(err).toMatch(/^Error changing primary key: 1\/2 members lack this key.*\n.*-install/);
    expect(err).not.toContain(key);
    expect(cli.backend.asked).toEqual(['stats', 'list ']);
  });

  it('are used with -force, although a member lacks them', async () => {
    cli.backend.keyReport = { ...answers, keys: new Map([[key, 1]]) };
    expect((await cli.run(`keys -use=${key} -configured`)).exitCode).toBe(1);
    expect((await cli.run(`keys -use=${key} -force`)).exitCode).toBe(0);
    expect(cli.backend.asked).toEqual(['stats', 'list ', `use ${key}`]);
  });

  it('are not changed after Ctrl-C during the list, and no connection stays', async () => {
    const listing = new Deferred();
    const ask = () => (listing.resolve(), new Promise(() => undefined));
    await using slow = await openCli({ extensions: new Map([['folkmoot-keys', { ask }]]) });
    slow.backend.statSections = new Map([['agent', new Map([['release', '0.14.0']])]]);
    const running = slow.run(`keys -use=${key}`);
    await listing.promise;
    slow.interrupt();
    expect((await running).exitCode).toBe(130);
    await waitFor(() => slow.err.includes('closed'), { describe: 'the list has ended' });
    expect(slow.backend.asked).toEqual(['stats']);
  });

  it.each([
    ['install', '1/2 nodes reported success', 'try again', 'may lack'],
    ['use', '1/2 nodes reported success', 'may lack this key', 'try again'],
    ['use', '1/2 nodes reported failure', 'may lack this key', 'try again'],
    ['remove', '1/2 nodes reported success', 'try again', 'may lack'],
  ])('give advice on a silent member after -%s (%s)', async (flag, error, right, wrong) => {
    cli.backend.keyReport = { ...answers, responses: 1, error, keys: new Map([[key, 1]]) };
    const { exitCode, err } = await cli.run(`keys -${flag}=${key}`);
    expect(exitCode).toBe(1);
    expect(err).toContain(right);
    expect(err).not.toContain(wrong);
  });

  // Go: TestKeysCommandRun_InstallKeyFailure, TestKeysCommandRun_UseKey
  // Go: TestKeysCommandRun_UseKeyFailure, TestKeysCommandRun_RemoveKey
  // Go: TestKeysCommandRun_RemoveKeyFailure
  it.each([
    [
      'install',
      'Error installing key',
      'Encryption is not enabled',
      'Start all members with a key',
    ],
    ['use', 'Error changing primary key', 'Requested key is not in the keyring', 'Give it to all'],
    ['remove', 'Error removing key', 'Removing the primary key is not allowed', 'Have all members'],
  ])('tell on standard error why %s failed, member by member', async (flag, what, why, remedy) => {
    const error = '2/2 nodes reported failure';
    const messages = new Map([
      ['web-1', why],
      ['b', why],
    ]);
    cli.backend.keyReport = { ...answers, errors: 2, error, messages };
    const { exitCode, out, err } = await cli.run(`keys -${flag} ${key}`);
    expect(exitCode).toBe(1);
    expect(out).toMatch(/^==> .*all members\.\.\.\n$/);
    const reasons = `failed:  b      ${why}\nfailed:  web-1  ${why}\n\n${what}: ${error}\n`;
    expect(err.slice(0, reasons.length)).toBe(reasons);
    expect(err.slice(reasons.length)).toMatch(new RegExp(`^${remedy}.*\n$`));
  });

  it('print the members’ messages without control characters', async () => {
    const messages = new Map([['a\u001b[2J', 'b\nc\u0007']]);
    cli.backend.keyReport = { ...answers, messages };
    expect((await cli.run('keys -list')).err).toBe('a: b?c?\n');
    const error = '1/1 nodes reported failure';
    cli.backend.keyReport = { ...answers, messages, errors: 1, error };
    expect((await cli.run('keys -list')).err).toContain('failed:  a  b?c?\n');
  });

  // Go: TestKeysCommandRun_ListKeys
  it('are listed, each with how many members have it', async () => {
    const counts = new Map([
      [key, 1],
      [otherKey, 2],
    ]);
    cli.backend.keyReport = { ...answers, keys: counts };
    const { exitCode, out } = await cli.run('keys -list');
    expect(exitCode).toBe(0);
    expect(out).toBe(
      '==> Asking all members for installed keys...\n' +
        `==> Keys gathered, listing cluster keys...\n\n${otherKey}  [2/2]\n${key}  [1/2]\n`,
    );
  });

  // Go: TestKeysCommandRun_ListKeysFailure
  it('are not listed when they could not be gathered', async () => {
    cli.backend.keyReport = { ...answers, error: '1/2 nodes reported failure' };
    const { exitCode, err } = await cli.run('keys -list');
    expect(exitCode).toBe(1);
    expect(err).toBe('\nFailed to gather member keys: 1/2 nodes reported failure\n');
  });

  // Go: TestKeysCommandRun_BadOptions
  it('take one operation at a time, and at least one', async () => {
    for (const line of [`keys -list -install=${key}`, `keys -use=${key} -remove=${key}`]) {
      const { exitCode, err } = await cli.run(line);
      expect(exitCode).toBe(1);
      expect(err).toBe('Only one of -install, -use, -remove, or -list allowed\n');
    }
    expect((await cli.run('keys')).exitCode).toBe(1);
    expect(cli.backend.asked).toEqual([]);
  });
});

describe('leave', () => {
  // Go: TestLeaveCommandRun
  it('makes the agent leave and end', async () => {
    const out = 'Graceful leave complete\n';
    expect(await cli.run('leave')).toEqual({ exitCode: 0, out, err: '' });
    await waitFor(() => cli.backend.asked.includes('shutdown'), { describe: 'it is shut down' });
  });
});

describe('tags', () => {
  // Go: TestTagsCommandRun
  it('are set and deleted together', async () => {
    const out = 'Successfully updated agent tags\n';
    const line = 'tags -set a=b=c -set empty= -delete old';
    expect(await cli.run(line)).toEqual({ exitCode: 0, out, err: '' });
    expect(cli.backend.asked).toEqual(['stats', 'tags [["a","b=c"],["empty",""]] ["old"]']);
  });

  it.each(['tags -set foo', 'tags -set =foo'])('are refused without a key: `%s`', async (line) => {
    const { exitCode, err } = await cli.run(line);
    expect(exitCode).toBe(1);
    expect(err).toBe(`Error: Invalid tag: '${line.slice(10)}': write it as key=value\n`);
  });
});

describe('rtt', () => {
  const place = { vec: [0, 0, 0, 0, 0, 0, 0, 0], error: 1.5, adjustment: 0, height: 1e-5 };

  // Go: TestRTTCommand_Run_BadArgs
  it('needs one or two names', async () => {
    for (const line of ['rtt', 'rtt a b c']) {
      const { exitCode, err } = await cli.run(line);
      expect(exitCode).toBe(1);
      expect(err).toContain('One or two node names must be specified');
    }
  });

  // Go: TestRTTCommand_Run
  it('estimates between two members, or from the agent itself', async () => {
    cli.backend.place = place;
    cli.backend.statSections = new Map([['agent', new Map([['name', 'me']])]]);
    expect((await cli.run('rtt a b')).out).toBe('Estimated a <-> b rtt: 0.020 ms\n');
    expect((await cli.run('rtt me')).out).toBe('Estimated me <-> me rtt: 0.020 ms\n');
  });

  // Go: TestRTTCommand_Run
  it('fails for a member of which nothing is known', async () => {
    const { exitCode, out, err } = await cli.run('rtt nope a');
    expect({ exitCode, out }).toEqual({ exitCode: 1, out: '' });
    expect(err).toMatch(/^Could not find a coordinate for node "nope": look for the name in folk/);
  });
});

describe('an agent that cannot be asked', () => {
  it('is named with what to do, and the exit code is 1', async () => {
    await cli.server.close();
    const { exitCode, out, err } = await cli.run('members');
    expect({ exitCode, out }).toEqual({ exitCode: 1, out: '' });
    expect(err).toMatch(/^Error connecting to Serf agent: .*Check that an agent runs there/);
  });

  it('without an auth key answers once a flag or the environment gives the key', async () => {
    await using guarded = await openCli({ authKey: 's3cret' });
    const refused = await guarded.run('leave');
    expect(refused.exitCode).toBe(1);
    expect(refused.err).toContain('Authentication required');
    const wrong = await guarded.run('leave -rpc-auth=wrong');
    expect(wrong.err).toMatch(
      /^Error connecting to Serf agent: Invalid authentication token\nGive the agent's rpc_auth by/,
    );
    expect((await guarded.run('info -rpc-auth s3cret')).exitCode).toBe(0);
    const { address } = guarded;
    await using asked = await openCli({
      environment: { SERF_RPC_ADDR: address, SERF_RPC_AUTH: 's3cret' },
    });
    expect((await asked.run('info')).exitCode).toBe(0);
    expect((await asked.run(`info -rpc-auth=wrong -rpc-addr=${address}`)).exitCode).toBe(1);
  });

  it('because it hangs lets an interrupt end the command with 130', async () => {
    cli.backend.join = () => new Promise(() => undefined);
    const running = cli.run('join 10.0.0.1');
    await waitFor(() => cli.server.stats.connections === 1, { describe: 'it is connected' });
    cli.interrupt();
    expect((await running).exitCode).toBe(130);
  });
});

describe('an argument that a subcommand does not take', () => {
  it('gets a warning, and the subcommand still runs, as in Serf', async () => {
    const { exitCode, err } = await cli.run('info extra');
    expect({ exitCode, err }).toEqual({
      exitCode: 0,
      err: 'Ignored: extra. info takes flags only.\n',
    });
  });

  it('is refused if it looks like the value of a boolean flag', async () => {
    const { exitCode, err } = await cli.run('members -detailed false');
    expect([exitCode, cli.backend.asked]).toEqual([1, []]);
    expect(err).toContain("'false' is not a flag. Write a boolean as -flag=false.");
  });

  it('is refused if it is a flag', async () => {
    const { exitCode, err } = await cli.run('info -bogus');
    expect(exitCode).toBe(1);
    expect(err).toContain("unknown option '--bogus'");
    expect((await cli.run('members -stats x')).err).toContain('Did you mean --status?');
  });
});
