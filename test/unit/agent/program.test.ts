import { describe, expect, it } from 'vitest';

import { helpGroupOf } from '../../../src/agent/help-groups.ts';
import { runProgram } from '../../../src/agent/program.ts';
import type { StartFlags } from '../../../src/agent/start-flags.ts';
import { noHost } from '../../support/commands/cli.ts';

describe('the command line', () => {
  it('starts with defaults that need no network', async () => {
    const { flags, exitCode } = await run('start');
    expect(exitCode).toBe(0);
    expect(flags).toEqual({
      join: [],
      ignoreOld: false,
      bind: '127.0.0.1:0',
      tag: new Map(),
      profile: 'lan',
      logLevel: 'warn',
      json: false,
    });
  });

  it('takes every flag', async () => {
    const { flags } = await run(
      'start --join 10.0.0.1 --join=10.0.0.2:5 --bind 10.0.0.3:1 --advertise 10.0.0.4 --name web-1' +
        ' --tag role=web --tag eq=a=b --encrypt KEY --label blue --profile wan --log-level debug' +
        ' --json --ignore-old',
    );
    expect(flags).toEqual({
      join: ['10.0.0.1', '10.0.0.2:5'],
      ignoreOld: true,
      bind: '10.0.0.3:1',
      advertise: '10.0.0.4',
      name: 'web-1',
      tag: new Map([
        ['role', 'web'],
        ['eq', 'a=b'],
      ]),
      encrypt: 'KEY',
      label: 'blue',
      profile: 'wan',
      logLevel: 'debug',
      json: true,
    });
  });

  it('takes flags with one dash, as Serf has them', async () => {
    const { flags } = await run('start -join=10.0.0.1 -name a -log-level error -tag role=web');
    expect(flags).toMatchObject({ join: ['10.0.0.1'], name: 'a', logLevel: 'error' });
    expect(flags?.tag.get('role')).toBe('web');
  });

  it.each([
    ['start --bnid 1', "unknown option '--bnid'"],
    ['start -bnid', 'unknown option'],
    ['start --tag role', 'A tag is written key=value'],
    ['start --tag =x', 'A tag is written key=value'],
    ['start --profile fast', 'Allowed choices are lan, wan, local'],
    ['start --log-level loud', 'Allowed choices are debug'],
    ['start --join', 'argument missing'],
    ['start extra', 'too many arguments'],
  ])('refuses `%s` with exit code 1 and a reason', async (line, reason) => {
    const { exitCode, flags, err } = await run(line);
    expect(exitCode).toBe(1);
    expect(flags).toBeUndefined();
    expect(err).toContain(reason);
  });

  it.each(['start --help', 'start -h', '-h start', 'help start'])(
    'explains a subcommand when asked by `%s`',
    async (line) => {
      const help = await run(line);
      expect(help).toMatchObject({ exitCode: 0, err: '', flags: undefined });
      expect(help.out).toContain('--join <address>');
      expect(help.out).toContain('Examples:');
    },
  );

  it.each(['--help', '-h', 'help'])('lists its subcommands when asked by `%s`', async (line) => {
    const help = await run(line);
    expect(help).toMatchObject({ exitCode: 0, err: '' });
    for (const subcommand of ['agent', 'members', 'reachability', 'completion']) {
      expect(help.out).toMatch(new RegExp(`^ +${subcommand} +\\w`, 'm'));
    }
  });

  it('groups the subcommands by task in its help, and leaves only two without a task', async () => {
    const { out } = await run('--help');
    const listedUnder = (heading: string) =>
      out
        .split('\n\n')
        .find((group) => group.startsWith(heading))
        ?.match(/(?<=^ {2})[a-z-]+/gm);
    expect(listedUnder('Find and inspect services:')).toContain('instances');
    expect(listedUnder('Diagnose problems:')).toContain('doctor');
    expect(listedUnder('Other:')).toEqual(['version', 'completion']);
  });

  it('has a help group for each subcommand', async () => {
    const { out } = await run('--help');
    const names = out.match(/(?<=^ {2})[a-z][a-z-]*(?= {2})/gm) ?? [];
    expect(names).toEqual(expect.arrayContaining(['agent', 'members', 'completion']));
    const ungrouped = [...names, 'unheard-of'].filter((name) => helpGroupOf(name) === '');
    expect(ungrouped, 'add the subcommand to src/agent/help-groups.ts').toEqual(['unheard-of']);
  });

  it.each(['version', '--version', '-v', '-version', 'members -v'])(
    'tells its version when asked by `%s`',
    async (line) => {
      const out = '1.2.3\nAgent Protocol: 5 (Understands back to: 2)\n';
      expect(await run(line)).toMatchObject({ exitCode: 0, out, err: '' });
    },
  );

  it.each([
    ['', 'Usage: folkmoot'],
    ['stop', "unknown command 'stop'"],
    ['membres', 'Did you mean members?'],
    ['-bogus', "unknown option '-bogus'"],
    ['help stop', "unknown command 'stop'"],
    ['stop --help', 'For a list of commands, run: folkmoot --help'],
  ])('ends with 127 and a reason where there is no such subcommand: `%s`', async (line, reason) => {
    const { exitCode, out, err } = await run(line);
    expect({ exitCode, out }).toEqual({ exitCode: 127, out: '' });
    expect(err).toContain(reason);
  });

  it('ends with the exit code of its subcommand', async () => {
    expect((await run('start --name fails')).exitCode).toBe(7);
  });

  it('hands everything after `agent` on as it is', async () => {
    const { agent } = await run('agent -bind=1.2.3.4 -tag a=b extra');
    expect(agent).toEqual(['-bind=1.2.3.4', '-tag', 'a=b', 'extra']);
  });

  it('explains the agent with all of its flags', async () => {
    const { exitCode, out, agent } = await run('agent --help');
    expect({ exitCode, agent }).toEqual({ exitCode: 0, agent: undefined });
    expect(out).toContain('-config-dir=');
    expect(out).toContain('-event-handler=');
  });
});

interface Run {
  readonly exitCode: number;
  readonly flags: StartFlags | undefined;
  readonly agent: readonly string[] | undefined;
  readonly out: string;
  readonly err: string;
}

async function run(line: string): Promise<Run> {
  let flags: StartFlags | undefined;
  let agent: readonly string[] | undefined;
  let out = '';
  let err = '';
  const exitCode = await runProgram(line === '' ? [] : line.split(' '), {
    ...noHost,
    start: async (given) => {
      flags = given;
      return given.name === 'fails' ? 7 : 0;
    },
    agent: async (args) => {
      agent = args;
      return 0;
    },
    out: (text) => {
      out += String(text);
    },
    err: (text) => {
      err += text;
    },
  });
  return { exitCode, flags, agent, out, err };
}
