/** Every subcommand prints the same, whether `serf` or `folkmoot` runs it against a Go agent or a Folkmoot agent. */
// @module-tag long

import { fileURLToPath } from 'node:url';

import { expect, it } from 'vitest';

import { Child } from '../support/processes/child.ts';
import { Resources } from '../support/processes/resources.ts';
import { describeWithPeers } from '../support/machine/peers.ts';
import type { Peer } from '../support/machine/peers.ts';
import { runGoSubcommand, runFolkmootSubcommand } from '../support/commands/run-subcommand.ts';
import type { SubcommandOutcome } from '../support/commands/run-subcommand.ts';
import {
  authKey,
  firstKey,
  isReading,
  secondAddress,
  secondKey,
  SubcommandMatrix,
} from '../support/commands/subcommand-matrix.ts';
import type { Said, Side } from '../support/commands/subcommand-matrix.ts';
import { waitFor } from '../support/results/wait-for.ts';

const program = fileURLToPath(new URL('../../dist/agent/main.js', import.meta.url));

/** What of four outcomes has to be the same. */
type Compared = (said: Said, reference: Said) => unknown;

const everything: Compared = ({ text }) => text;
/** Byte by byte, where Go leaves nothing to chance. */
const everyByte: Compared = ({ exactText }) => exactText;
/** Counters and versions are each process's own. Only a Folkmoot agent tells its release. */
const withoutNumbers: Compared = ({ exactText }) =>
  exactText
    .replace(/,?\n\s*"?release"?( =|:) .*/, '')
    .replaceAll(/version"?( =|:) .*/g, 'version')
    .replaceAll(/\d+/g, '0');
/** Wrong use: `serf` goes on with its help, Folkmoot with where to find it. */
const firstLine: Compared = ({ stdout, stderr }) => (stdout + stderr).split('\n', 1);
/** Refused by an agent: Folkmoot says Serf's words, and after them what to do. */
const refusal: Compared = ({ text }, reference) => {
  const words = lineOf(reference.text, /^Error .*/m);
  return text.split('\n').some((line) => line.startsWith(words)) ? words : text;
};
/** Serf's words, line by line; Folkmoot goes on with what to do. */
const withRemedy: Compared = ({ text }, reference) => {
  const lines = text.split('\n');
  const isSaid = (words: string): boolean => lines.some((line) => line.startsWith(words));
  return reference.text.split('\n').every(isSaid) ? reference.text : text;
};
/** The reason is the system's in Go, and Folkmoot says what to do. */
const firstWords: Compared = ({ text }) => lineOf(text, /^Error [a-z ]+(?:Serf agent)?(?=:)/m);
/** Go's parser of flags has its own words, on standard error; see docs/operations/DIFFERENCES.md. */
const exitCodeAlone: Compared = () => '';

const second = ['-timeout=600ms', '-node=b'];
/** Asked at once. */
const batchMax = 5;

type Row = readonly [args: readonly string[], compared: Compared];

const subcommands: readonly Row[] = [
  [['members'], everything],
  [['members', '-detailed'], everything],
  [['members', '-status=failed'], everything],
  [['members', '-status=(alive|left)', '-name=b'], everything],
  [['members', '-name=b|c'], everything],
  [['members', '-tag', 'role=w.*'], everything],
  [['members', '-tag=role=l.', '-tag=dc=east'], everything],
  [['members', '-tag=role=.*', '--name=c'], everything],
  [['members', '-role=web'], everything],
  [['members', '-name=a', '-format=json'], everyByte],
  [['members', '-detailed', '-format', 'json', '-name', 'b'], everyByte],
  [['members', '-name=nobody'], everyByte],
  [['members', '-name=nobody', '-format=json'], everyByte],
  [['members', '-format=xml'], withRemedy],
  [['members', '-tag=role'], withRemedy],
  [['members', '-status=('], exitCodeAlone],
  [['members', '-bogus'], exitCodeAlone],
  [['members', '-detailed=maybe'], exitCodeAlone],
  [['members', '-tag'], exitCodeAlone],
  [['members', '-rpc-auth='], refusal],
  [['members', '-rpc-auth=wrong'], refusal],
  [['members', '-rpc-addr=127.0.0.1:9'], firstWords],
  [['query', '-rpc-auth=wrong', 'load'], refusal],
  [['join', '-rpc-addr=127.0.0.1:9', 'x'], firstWords],

  [['join', secondAddress], everyByte],
  [['join', '-replay', secondAddress], everything],
  [['join', '127.0.0.1:9', secondAddress], everything],
  [['join', '127.0.0.1:9'], firstWords],
  [['join'], firstLine],
  [['join', '-replay=maybe', secondAddress], exitCodeAlone],
  [['force-leave', 'nobody'], everyByte],
  [['force-leave', '-prune', 'nobody'], everything],
  [['force-leave'], firstLine],
  [['force-leave', 'a', 'b'], firstLine],

  [['event', 'deploy', '4f2a'], everyByte],
  [['event', '-coalesce=false', 'deploy'], everyByte],
  [['event', '-coalesce=false', 'deploy', ''], everything],
  [['event', 'x'.repeat(600)], refusal],
  [['event', 'deploy', 'x'.repeat(500)], refusal],
  [['event', 'large', 'x'.repeat(10_000)], refusal],
  [['event'], firstLine],
  [['event', 'a', 'b', 'c'], firstLine],
  [['event', '-coalesce=maybe', 'a'], exitCodeAlone],

  [['query', '-timeout=600ms', 'load', 'now'], everything],
  [['query', ...second, 'load'], everything],
  [['query', ...second, '-node=a', 'load'], everything],
  [['query', ...second, '-format=json', 'load'], everyByte],
  [['query', ...second, '-relay-factor=1', 'load'], everything],
  [['query', '-timeout=600ms', '-tag', 'role=lb', '-no-ack', 'load'], everyByte],
  [['query', '-timeout=100ms', '-no-ack', '-format=json', 'nothing'], everyByte],
  [['query', '-timeout=100ms', '-node=nobody', 'load'], everyByte],
  [['query', '-relay-factor=256', 'load'], everyByte],
  [['query', '-relay-factor=-1', 'load'], everything],
  [['query', '-relay-factor=x', 'load'], exitCodeAlone],
  [['query', '-tag=role', 'load'], withRemedy],
  [['query', '-timeout=abc', 'load'], exitCodeAlone],
  [['query', '-format=xml', 'load'], withRemedy],
  [['query', '_serf_x'], everyByte],
  [['query', 'large', 'x'.repeat(2_000)], refusal],
  [['query'], firstLine],
  [['query', 'a', 'b', 'c'], firstLine],

  [['tags', '-set', 'new=1', '-delete', 'html'], everyByte],
  [['tags', '-set', 'new=2', '-set', 'empty='], everything],
  [['tags', '-delete', 'nosuch'], everything],
  [['members', '-name=a'], everything],
  [['tags', '-set', 'new'], withRemedy],
  [['tags', '-set', '=x'], withRemedy],
  [['tags', '-set', `long=${'x'.repeat(600)}`], refusal],
  [['tags'], exitCodeAlone],

  [['keys', '-list'], everything],
  [['keys', `-install=${secondKey}`], everyByte],
  [['keys', '-list'], everything],
  [['keys', `-use=${secondKey}`], everyByte],
  [['keys', `-remove=${firstKey}`], everyByte],
  [['keys', `-remove=${secondKey}`], withRemedy],
  [['keys', `-use=${firstKey}`], withRemedy],
  [['keys', '-list'], everything],
  [['keys', '-install=foo'], refusal],
  [['keys', '-use=Zm9v!'], refusal],
  [['keys', '-remove=Z'], refusal],
  [['keys', '-install=Zm9v'], firstWords],
  [['keys', '-list', `-use=${secondKey}`], everything],
  [['keys'], exitCodeAlone],
  [['keygen'], ({ text }) => /^[A-Za-z0-9+/]{43}=$/.test(text)],

  [['rtt', 'b'], everyByte],
  [['rtt', 'c', 'b'], everything],
  [['rtt', 'a', 'nobody'], withRemedy],
  [['rtt', 'nobody'], withRemedy],
  [['rtt'], firstLine],
  [['rtt', 'a', 'b', 'c'], firstLine],
  [['info'], withoutNumbers],
  [['info', '-format=json'], withoutNumbers],
  [['info', '-format=xml'], withRemedy],
  [['reachability'], everyByte],
  [['reachability', '-verbose'], everything],
  [['monitor', '-log-level=bogus'], withRemedy],
  [['leave', '-bogus'], exitCodeAlone],
  [['version'], ({ stdout }) => stdout.split('\n').slice(1)],
  [['-v'], ({ stdout }) => stdout.split('\n').slice(1)],
  [['bogus'], exitCodeAlone],
  [[], exitCodeAlone],
];

/** Subcommands that change nothing are asked some at a time: they mostly wait for answers. */
function batches(): readonly (readonly Row[])[] {
  const all: Row[][] = [];
  for (const row of subcommands) {
    const last = all.at(-1);
    const fits = last !== undefined && last.length < batchMax && isReading(last[0]?.[0] ?? []);
    if (fits && isReading(row[0])) last.push(row);
    else all.push([row]);
  }
  return all;
}

/** Throws where there is no such line: then nothing would be compared. */
function lineOf(text: string, pattern: RegExp): string {
  const [line] = pattern.exec(text) ?? [];
  if (line === undefined) throw new Error(`No line is ${pattern} in:\n${text}`);
  return line;
}

/** Where one of the four is not as `serf` at the Go agent. */
function differences(said: readonly Said[], compared: Compared): readonly unknown[] {
  const [reference] = said;
  if (reference === undefined) return [];
  const seen = (one: Said): unknown => ({ exitCode: one.exitCode, seen: compared(one, reference) });
  const expected = JSON.stringify(seen(reference));
  return said
    .filter((one) => JSON.stringify(seen(one)) !== expected)
    .map(({ who, exitCode, text }) => ({ who, exitCode, text, not: reference.text }));
}

/** Folkmoot writes what went wrong, and nothing else, to standard error. */
function isOnItsStream({ who, exitCode, stderr }: Said, args: readonly string[]): boolean {
  if (!who.startsWith('folkmoot')) return true;
  return (stderr === '') === (exitCode === 0 && !args.includes('-role=web'));
}

describeWithPeers('serf and folkmoot, each at a Go agent and at a Folkmoot agent', (peer) => {
  it('print the same output and exit with the same code for every subcommand, on success and on error', async () => {
    await using resources = new Resources();
    const matrix = await SubcommandMatrix.start(resources, peer);
    const found: unknown[] = [];
    for (const batch of batches()) {
      const asked = batch.map(async ([args, compared]) => {
        const said = await matrix.askUntil(args, (all) => differences(all, compared).length === 0);
        const subcommand = args.join(' ').slice(0, 100);
        for (const difference of differences(said, compared))
          found.push({ subcommand, difference });
        const misplaced = said.filter((one) => !isOnItsStream(one, args));
        for (const { who, stderr } of misplaced) found.push({ subcommand, who, stderr });
      });
      await Promise.all(asked);
    }
    expect(found).toEqual([]);
  });

  it('count a killed member as left, forget it, follow log and events, and end the agents', async () => {
    await using resources = new Resources();
    const matrix = await SubcommandMatrix.start(resources, peer);
    const sides: readonly Side[] = [matrix.go, matrix.folkmoot];
    const monitors = sides.flatMap(([{ rpcAddress }]) =>
      startMonitors(peer, rpcAddress).map((monitor) => resources.add(monitor)),
    );
    const allSay = (what: RegExp): Promise<unknown> =>
      waitFor(() => monitors.every((monitor) => what.test(monitor.text())), {
        describe: `all monitors say ${what}`,
      });
    await allSay(/\[INFO\] agent: Serf agent starting/);
    await Promise.all(sides.map(([, , c]) => c.kill()));
    await matrix.lists(1, '-status=failed');
    const agree = async (...args: readonly string[]): Promise<void> => {
      expect(differences(await matrix.ask(args), everything), args.join(' ')).toEqual([]);
    };
    await agree('members', '-status=failed');
    await agree('force-leave', 'c');
    await matrix.lists(1, '-status=left');
    await agree('members');
    await agree('force-leave', '-prune', 'c');
    await matrix.lists(2);
    await agree('event', '-coalesce=false', 'watched', 'a "b"\n\u0001é');
    // To the byte; only the order of the fields is another each time that Go prints them.
    const shown = ['Coalesce: false', 'Event: "user"', 'Name: "watched"', `Payload: ${goBytes}`];
    await waitFor(
      () => {
        for (const monitor of monitors) expect(fieldsOf(monitor.text(), 'watched')).toEqual(shown);
        return true;
      },
      { describe: 'all monitors show the event' },
    );
    // Each command makes an agent of each kind leave.
    const outcome = { exitCode: 0, stdout: 'Graceful leave complete\n', stderr: '' };
    expect(await leave(sides, 1, (args) => runFolkmootSubcommand(args))).toEqual([
      outcome,
      outcome,
    ]);
    const bySerf = (args: readonly string[]): Promise<SubcommandOutcome> =>
      runGoSubcommand(peer.binary, args);
    expect(await leave(sides, 0, bySerf)).toEqual([outcome, outcome]);
    const ended = monitors.map(async (monitor) => {
      await monitor.ended;
      return [monitor.process.exitCode, /ended the monitor/.test(monitor.text())];
    });
    expect(await Promise.all(ended)).toEqual(monitors.map(() => [1, true]));
    const left = sides.flatMap(([a, b]) => [a, b]);
    await waitFor(() => left.every((agent) => agent.hasEnded), { describe: 'all have ended' });
  });
});

/** The payload of the event as Go prints it. */
const goBytes = '[]byte{0x61, 0x20, 0x22, 0x62, 0x22, 0xa, 0x1, 0xc3, 0xa9}';

/** The fields of an event as a monitor shows them, but for its time, which is the agent's. */
function fieldsOf(text: string, name: string): readonly string[] {
  const events = text.matchAll(/^Event Info:\n(?<fields>(?:\t.*\n?)+)/gm);
  const all = Array.from(events, ({ groups }) =>
    (groups?.['fields'] ?? '').trimEnd().split(/\n?\t/),
  );
  const found = all.find((fields) => fields.includes(`Name: "${name}"`)) ?? [];
  return found.filter((field) => field !== '' && !field.startsWith('LTime')).toSorted();
}

function startMonitors(peer: Peer, address: string): readonly Child[] {
  const args = ['monitor', `-rpc-addr=${address}`, `-rpc-auth=${authKey}`];
  return [
    new Child({ command: peer.binary, args }),
    new Child({ command: process.execPath, args: [program, ...args] }),
  ];
}

/** Makes agents leave, and tells how that went. */
function leave(
  sides: readonly Side[],
  at: 0 | 1,
  run: (args: readonly string[]) => Promise<SubcommandOutcome>,
): Promise<readonly SubcommandOutcome[]> {
  const addresses = sides.map((side) => side[at].rpcAddress);
  return Promise.all(
    addresses.map((address) => run(['leave', `-rpc-addr=${address}`, `-rpc-auth=${authKey}`])),
  );
}
