// @module-tag long
// @module-tag io

import { from, NEVER, of, Subject } from 'rxjs';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';

import type { BackendAnswer } from '../../../../src/ports/rpc/backend.ts';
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

describe('query', () => {
  const bytes = (text: string): Uint8Array => Buffer.from(text);
  const some: BackendAnswer[] = [
    { kind: 'ack', from: 'b', payload: null },
    { kind: 'response', from: 'b', payload: bytes('two\nlines\n') },
    { kind: 'ack', from: '10', payload: null },
    { kind: 'response', from: '10', payload: bytes('<&>') },
    { kind: 'response', from: '9', payload: Uint8Array.of(0x61, 0xff) },
  ];

  // Go: TestQueryCommandRun
  it('shows who acknowledged the query, and their responses', async () => {
    cli.backend.answer$ = from(some);
    const { exitCode, out } = await cli.run('query load now');
    expect(exitCode).toBe(0);
    expect(out).toBe(
      "Query 'load' dispatched\nAck from 'b'\nResponse from 'b': two\nlines\n" +
        "Ack from '10'\nResponse from '10': <&>\nResponse from '9': a\u00ff\n" +
        'Total Acks: 2\nTotal Responses: 3\n',
    );
    expect(cli.backend.queried).toMatchObject({ name: 'load', requestAck: true, relayFactor: 0 });
  });

  // Go: TestQueryCommandRun_formatJSON
  it('shows them as JSON at the end, sorted and escaped as Go does', async () => {
    cli.backend.answer$ = from(some);
    const { out } = await cli.run('query -format=json load');
    expect(out).toBe(
      '{\n  "Acks": [\n    "10",\n    "b"\n  ],\n  "Responses": {\n' +
        '    "10": "\\u003c\\u0026\\u003e",\n    "9": "a\\ufffd",\n    "b": "two\\nlines\\n"\n  }\n}\n',
    );
  });

  it('prints that it was dispatched once the agent accepts it, even if nobody answers', async () => {
    cli.backend.answer$ = NEVER;
    const running = cli.run('query x');
    await waitFor(() => cli.out === "Query 'x' dispatched\n", { describe: 'it is dispatched' });
    cli.interrupt();
    expect(await running).toMatchObject({ exitCode: 1, out: "Query 'x' dispatched\n" });
  });

  // Go: TestQueryCommandRun_tagFilter_failed, TestQueryCommandRun_nodeFilter_failed
  it('shows no default for -no-ack, which would read as its opposite', async () => {
    expect((await cli.run('query --help')).out).toMatch(/no-ack +do not request acks\n/);
  });

  it('succeeds also when nobody answers', async () => {
    const out = "Query 'x' dispatched\nTotal Responses: 0\n";
    expect(await cli.run('query -no-ack x')).toEqual({ exitCode: 0, out, err: '' });
    expect((await cli.run('query -no-ack -format json x')).out).toBe(
      '{\n  "Acks": null,\n  "Responses": {}\n}\n',
    );
  });

  // Go: TestQueryCommandRun_tagFilter, TestQueryCommandRun_tagFilter_failed
  // Go: TestQueryCommandRun_nodeFilter, TestQueryCommandRun_nodeFilter_failed
  it('asks the members that the filters select, until the given timeout', async () => {
    await cli.run('query -node a -node=b --tag role=w.* -timeout 1m0.5s -relay-factor=3 x');
    const { nodes, tags, timeoutMs, relayFactor } = cli.backend.queried ?? {};
    expect({ nodes, timeoutMs, relayFactor }).toEqual({
      nodes: ['a', 'b'],
      timeoutMs: 60_500,
      relayFactor: 3,
    });
    expect(tags).toEqual(new Map([['role', 'w.*']]));
  });

  // Go: TestQueryCommandRun_noName, TestQueryCommandRun_tooMany
  // Go: TestQueryCommandRun_invalidRelayFactor
  it.each([
    ['query', 'A query name must be specified.'],
    ['query a b c', 'Too many command line arguments'],
    ['query -relay-factor=9999 a', 'Relay factor must be between 0 and 255'],
    ['query -relay-factor=-1 a', 'Relay factor must be between 0 and 255'],
    ['query -relay-factor=x a', 'invalid value "x" for flag -relay-factor'],
    ['query -format=xml a', 'Invalid format: xml'],
    ['query -tag=x a', "Error: Invalid tag: 'x'"],
    ['query -tag x=( a', "-tag x: '(' is not a valid regular expression"],
    ['query -timeout=soon a', 'invalid value "soon" for flag -timeout'],
    ['query -no-ack=perhaps a', 'invalid boolean value "perhaps" for -no-ack'],
  ])('refuses `%s` before it asks', async (line, reason) => {
    const { exitCode, out, err } = await cli.run(line);
    expect({ exitCode, out }).toEqual({ exitCode: 1, out: '' });
    expect(err).toContain(reason);
    expect(cli.backend.asked).toEqual([]);
  });

  it('prints the agent’s error if the agent refuses', async () => {
    cli.backend.refusal = 'not now';
    const { exitCode, err } = await cli.run('query a');
    expect({ exitCode, err }).toEqual({ exitCode: 1, err: 'Error sending query: not now\n' });
  });

  it('ends with 1 and without totals when interrupted', async () => {
    cli.backend.answer$ = NEVER;
    const running = cli.run('query a');
    await waitFor(() => cli.backend.asked.includes('query a'), { describe: 'it is asked' });
    cli.interrupt();
    const { exitCode, out } = await running;
    expect(exitCode).toBe(1);
    expect(out).not.toContain('Total');
  });
});

describe('reachability', () => {
  const ack = (name: string): BackendAnswer => ({ kind: 'ack', from: name, payload: null });

  beforeEach(() => {
    cli.backend.memberList = [namedMember('a'), namedMember('b'), namedMember('c', 'failed')];
  });

  // Go: TestReachabilityCommand_Run
  it('succeeds when all live members have acknowledged', async () => {
    cli.backend.answer$ = of(ack('a'), ack('b'));
    const { exitCode, out } = await cli.run('reachability -verbose');
    expect(exitCode).toBe(0);
    expect(out).toMatch(
      /^Total members: 3, live members: 2\nStarting reachability test\.\.\.\n\tAck from 'a'\n\tAck from 'b'\nQuery time: \d+\.\d\d sec, time to last response: \d+\.\d\d sec\nSuccessfully contacted all live nodes\n$/,
    );
    expect(cli.backend.queried).toMatchObject({ name: '_serf_ping', requestAck: true });
  });

  it('says how long the last acknowledgement took', async () => {
    const answer$ = new Subject<BackendAnswer>();
    cli.backend.answer$ = answer$;
    const clock = performance.now.bind(performance);
    let aheadMs = 0;
    using _clock = vi.spyOn(performance, 'now').mockImplementation(() => clock() + aheadMs);
    const running = cli.run('reachability -verbose');
    await waitFor(() => answer$.observed, { describe: 'it is asked' });
    answer$.next(ack('a'));
    await waitFor(() => cli.out.includes("Ack from 'a'"), { describe: 'one was heard of' });
    aheadMs = 5_000;
    answer$.next(ack('b'));
    answer$.complete();
    const { out } = await running;
    const [, seconds] = /time to last response: (\d+\.\d\d) sec/.exec(out) ?? [];
    expect(Number(seconds)).toBeGreaterThanOrEqual(5);
  });

  it('names the members that did not answer, and gives troubleshooting tips', async () => {
    cli.backend.answer$ = of(ack('b'));
    const { exitCode, err } = await cli.run('reachability');
    expect(exitCode).toBe(1);
    expect(err).toContain('Missing acks from:\n\ta\n');
    expect(err).toContain('keys -list');
  });

  it('names those that answer although they do not count as alive', async () => {
    cli.backend.answer$ = of(ack('a'), ack('b'), ack('c'));
    const { exitCode, err } = await cli.run('reachability');
    expect(exitCode).toBe(1);
    expect(err).toContain('Acks from non-live nodes:\n\tc\n');
  });

  it('names those that answer twice', async () => {
    cli.backend.answer$ = of(ack('a'), ack('b'), ack('a'));
    const { exitCode, err } = await cli.run('reachability');
    expect(exitCode).toBe(1);
    expect(err).toContain("Duplicate response from 'a'");
  });

  it('ends with 1 when interrupted', async () => {
    cli.backend.answer$ = NEVER;
    const running = cli.run('reachability');
    await waitFor(() => cli.backend.asked.includes('query _serf_ping'), { describe: 'asked' });
    cli.interrupt();
    expect(await running).toMatchObject({ exitCode: 1, err: 'Test interrupted\n' });
  });
});

describe('monitor', () => {
  it('shows the log and every event, to programs as Go does, until it is interrupted', async () => {
    const line$ = new Subject<string>();
    cli.backend.line$ = line$;
    const running = cli.run('monitor -log-level=DEBUG');
    await waitFor(() => line$.observed && cli.backend.event$.observed, { describe: 'followed' });
    line$.next('2026/01/01 00:00:00 [INFO] agent: hello');
    const payload = Buffer.from('4f2a');
    cli.backend.event$.next({ kind: 'user', time: 3, name: 'deploy', payload, coalesce: true });
    cli.backend.event$.next({
      kind: 'member-join',
      members: [namedMember('b', 'alive', { x: 'y' })],
    });
    const respond = async (): Promise<void> => undefined;
    const raw = Uint8Array.of(0xff, 0);
    cli.backend.event$.next({
      kind: 'query',
      time: 9,
      name: 'q',
      payload: raw,
      deadlineAt: 1e15,
      respond,
    });
    await waitFor(() => cli.out.includes('0xff, 0x0'), { describe: 'all of it is shown' });
    cli.interrupt();
    const { exitCode, out } = await running;
    expect(exitCode).toBe(0);
    expect(out).toContain('2026/01/01 00:00:00 [INFO] agent: hello\n');
    expect(out).toContain(
      'Event Info:\n\tEvent: "user"\n\tLTime: 3\n\tName: "deploy"\n\tPayload: []byte{0x34, 0x66, 0x32, 0x61}\n\tCoalesce: true\n',
    );
    expect(out).toContain(
      'Event Info:\n\tEvent: "member-join"\n\tMembers: []interface {}{map[interface {}]interface {}{"Addr":[]uint8{0x7f, 0x0, 0x0, 0x1}, ',
    );
    expect(out).toContain(
      'Event Info:\n\tEvent: "query"\n\tID: 1\n\tLTime: 9\n\tName: "q"\n\tPayload: []byte{0xff, 0x0}\n',
    );
  });

  it('refuses an unknown log level', async () => {
    const err =
      'Error starting monitor: Unknown log level: BOGUS: give trace, debug, info, warn or err\n';
    expect(await cli.run('monitor -log-level bogus')).toEqual({ exitCode: 1, out: '', err });
  });

  it('exits with 1 when the agent ends', async () => {
    const line$ = new Subject<string>();
    cli.backend.line$ = line$;
    const running = cli.run('monitor');
    await waitFor(() => line$.observed && cli.backend.event$.observed, { describe: 'followed' });
    await cli.server.close();
    const { exitCode, err } = await running;
    expect(exitCode).toBe(1);
    expect(err).toContain('The agent ended the monitor');
  });
});
