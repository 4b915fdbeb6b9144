// @module-tag io

import { afterEach, beforeEach, describe, expect, it } from 'vitest';

import { waitFor } from '../../../support/results/wait-for.ts';
import { namedMember } from '../../../support/fakes/scripted-backend.ts';
import type { Cli } from '../../../support/commands/cli.ts';
import { openCli } from '../../../support/commands/cli.ts';

let cli: Cli;

const cluster = [
  namedMember('web-1', 'alive', { role: 'web', dc: 'eu' }),
  namedMember('b', 'failed'),
];

beforeEach(async () => {
  cli = await openCli();
  cli.backend.memberList = cluster;
});

afterEach(async () => {
  await cli[Symbol.asyncDispose]();
});

describe('members', () => {
  // Go: TestMembersCommandRun
  it('lists them by name, their tags sorted', async () => {
    const out = 'b      127.0.0.1:7946  failed  \nweb-1  127.0.0.1:7946  alive   dc=eu,role=web\n';
    expect(await cli.run('members')).toEqual({ exitCode: 0, out, err: '' });
  });

  it('says when no member can ever have the status that was asked for', async () => {
    const err = "No member is ever 'Alive': they are alive, leaving, left, failed or none.\n";
    expect(await cli.run('members -status Alive')).toEqual({ exitCode: 0, out: '\n', err });
    expect((await cli.run('members -status leav.*')).err).toBe('');
  });

  it('shows protocol versions when asked for details', async () => {
    const { out } = await cli.run('members -detailed -name web-1');
    expect(out).toBe(
      'web-1  127.0.0.1:7946  alive  dc=eu,role=web  Protocol Version: 5  Available Protocol Range: [2, 5]\n',
    );
  });

  // Go: TestCommandOutput
  it('shows JSON as Go writes it', async () => {
    const { out } = await cli.run('members --format json -name web-1');
    expect(out).toBe(`{
  "members": [
    {
      "name": "web-1",
      "addr": "127.0.0.1:7946",
      "port": 7946,
      "tags": {
        "dc": "eu",
        "role": "web"
      },
      "status": "alive",
      "protocol": {
        "max": 5,
        "min": 2,
        "version": 5
      }
    }
  ]
}
`);
  });

  // Go: TestCommandOutput
  it('shows nothing, and succeeds, where none matches', async () => {
    expect(await cli.run('members -name x')).toEqual({ exitCode: 0, out: '\n', err: '' });
    const { out } = await cli.run('members -name x -format=json');
    expect(out).toBe('{\n  "members": null\n}\n');
  });

  // Go: TestMembersCommandRun_statusFilter, TestMembersCommandRun_statusFilter_failed
  // Go: TestMembersCommandRun_tagFilter, TestMembersCommandRun_tagFilter_failed
  // Go: TestMembersCommandRun_mutliTagFilter, TestMembersCommandRun_multiTagFilter_failed
  it.each([
    ['-status=alive', ['web-1']],
    ['-status=left|failed', ['b']],
    ['-status=left', []],
    ['-tag role=web', ['web-1']],
    ['-tag role=w', []],
    ['-tag role=web -tag dc=e.', ['web-1']],
    ['-tag role=web -tag dc=us', []],
    ['-name=web-.*', ['web-1']],
  ])('filters by `%s`', async (flags, names) => {
    const { exitCode, out } = await cli.run(`members ${flags}`);
    expect(exitCode).toBe(0);
    const shown = out.split('\n').map((line) => line.split(' ', 1)[0]);
    expect(shown.filter((name) => name !== '')).toEqual(names);
  });

  // Go: TestMembersCommandRun_roleFilter, TestMembersCommandRun_roleFilter_failed
  it('filters by role, with a deprecation warning', async () => {
    const { exitCode, out, err } = await cli.run('members -role=web');
    expect(exitCode).toBe(0);
    expect(out).toMatch(/^web-1 .*\n$/);
    expect(err).toBe("Deprecation warning: 'Role' has been replaced with 'Tags'\n");
    expect((await cli.run('members -role=db')).out).toBe('\n');
  });

  // Go: TestCommandOutput
  it.each([
    ['-format=xml', 'Encoding error: Invalid output format "xml"'],
    ['-tag=foo', "Error: Invalid tag: 'foo'"],
    ['-name=(', "-name: '(' is not a valid regular expression"],
    ['-tag a=(', "-tag a: '(' is not a valid regular expression"],
  ])('refuses `%s` with a reason', async (flags, reason) => {
    const { exitCode, out, err } = await cli.run(`members ${flags}`);
    expect({ exitCode, out }).toEqual({ exitCode: 1, out: '' });
    expect(err).toContain(reason);
  });

  it('keeps a bar in a tag, which is where Serf breaks the column', async () => {
    cli.backend.memberList = [namedMember('a', 'alive', { x: '1|2' })];
    expect((await cli.run('members')).out).toBe('a  127.0.0.1:7946  alive  x=1|2\n');
  });
});

describe('members on a terminal', () => {
  it('have a header, colours, and nothing that moves the cursor', async () => {
    await using shown = await openCli({
      terminal: { rows: () => 24, columns: () => 80, colour: true },
    });
    shown.backend.memberList = [namedMember('a\u001b[2J\n', 'failed')];
    const { out } = await shown.run('members');
    expect(out).toContain('NAME');
    expect(out).toContain('\u001b[31mfailed\u001b[39m');
    expect(out).toContain('a?');
    expect(out).not.toContain('[2J');
  });

  it('have no colours where none are wanted', async () => {
    await using shown = await openCli({
      terminal: { rows: () => 24, columns: () => 80, colour: false },
    });
    shown.backend.memberList = cluster;
    expect((await shown.run('members')).out).toMatch(/^NAME +ADDRESS +STATUS +TAGS\nb +127/);
  });
});

describe('members -watch', () => {
  it('shows the list again when it changes, until it is interrupted', async () => {
    const running = cli.run('members -watch');
    await waitFor(() => cli.out.includes('web-1') && cli.backend.event$.observed, {
      describe: 'the first list is shown',
    });
    const joined = namedMember('c');
    cli.backend.memberList = [...cluster, joined];
    cli.backend.revision += 1;
    cli.backend.event$.next({ kind: 'member-join', members: [joined] });
    await waitFor(() => /^c /m.test(cli.out), { describe: 'the second list is shown' });
    cli.interrupt();
    const { exitCode, out } = await running;
    expect(exitCode).toBe(0);
    expect(out.match(/^web-1/gm)).toHaveLength(2);
  });

  it('redraws the rows that fit in place on a terminal, and restores the screen', async () => {
    await using shown = await openCli({
      terminal: { rows: () => 4, columns: () => 80, colour: false },
    });
    shown.backend.memberList = ['a', 'b', 'c', 'd'].map((name) => namedMember(name));
    const running = shown.run('members --watch');
    await waitFor(() => shown.out.includes('more'), { describe: 'the table is drawn' });
    shown.interrupt();
    const { exitCode, out } = await running;
    expect(exitCode).toBe(0);
    expect(out).toContain('... and 3 more');
    expect(out.startsWith('\u001b[?1049h')).toBe(true);
    expect(out.endsWith('\u001b[?1049l')).toBe(true);
  });

  it('exits with 1 when the agent ends', async () => {
    const running = cli.run('members -watch');
    await waitFor(() => cli.out.includes('web-1'), { describe: 'the list is shown' });
    await cli.server.close();
    const { exitCode, err } = await running;
    expect(exitCode).toBe(1);
    expect(err).toContain('Error retrieving members:');
  });
});
