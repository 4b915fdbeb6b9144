/**
 * Runs three members and an attacker in an isolated network namespace. Prints the result of each attack as one line of
 * JSON. `stress/hostile.mjs` starts it, and the tests use it with smaller sizes.
 */

import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { setTimeout as sleep } from 'node:timers/promises';
import { codec } from '../../build/wire/codec.js';
import {
  accusation,
  ciphertexts,
  farTimes,
  greedyStreams,
  nested,
  packetBomb,
  securityOf,
} from './hostile-bytes.mjs';

const { OrderedChild } = await import('../../test/support/processes/ordered-child.ts');

const size = JSON.parse(process.argv[2]);
const key = Buffer.alloc(32, 1).toString('base64');
const names = ['m-0', 'm-1', 'm-2'];
const settleMs = 60_000;
const lookEveryMs = 100;

class Actor extends OrderedChild {
  constructor(file, args) {
    super({ args: [fileURLToPath(new URL(file, import.meta.url)), ...args] });
  }

  /** The peak memory of the process, in MiB. */
  get peakMb() {
    const status = readFileSync(`/proc/${this.process.pid}/status`, 'utf8');
    return Math.round(Number(/VmHWM:\s+(\d+)/.exec(status)?.[1] ?? 0) / 1024);
  }
}

class Arena {
  members = [];
  results = [];

  static async open(security) {
    const arena = new Arena();
    for (const name of names) {
      const options = {
        name,
        bind: '127.0.0.1:0',
        label: security.label,
        ...(security.key === undefined ? {} : { encryptKey: security.key }),
      };
      const member = new Actor('hostile-member.mjs', [
        JSON.stringify(options),
        arena.members[0]?.address ?? '',
      ]);
      member.address = await member.order('address');
      arena.members.push(member);
    }
    const [, port] = arena.members[0].address.split(':');
    arena.attacker = new Actor('hostile-attacker.mjs', [port]);
    await arena.attacker.ready;
    await arena.settled();
    return arena;
  }

  get target() {
    return this.members[0];
  }

  /** Whether all members see each other as alive before the deadline. */
  async settled() {
    const until = performance.now() + settleMs;
    for (;;) {
      const looks = await Promise.all(this.members.map((member) => member.order('look')));
      if (looks.every(({ alive }) => names.every((name) => alive.includes(name)))) return true;
      if (performance.now() > until) return false;
      await sleep(lookEveryMs);
    }
  }

  /** Runs one attack. Records what was sent, which counters of the target rose, and the state of the members. */
  async attack(what, expected, run) {
    const startedAt = performance.now();
    const before = await this.target.order('look');
    const sent = await run(this.attacker);
    await this.counted(before, expected);
    const isWhole = await this.settled();
    const looks = await Promise.all(this.members.map((member) => member.order('look')));
    const rises = risesOf(before, looks[0]);
    this.results.push({
      what,
      sent,
      ms: Math.round(performance.now() - startedAt),
      rises,
      missing: expected.filter((reason) => !(rises[reason] > 0)),
      isWhole,
      failed: looks.flatMap(({ failed }) => failed.filter((name) => names.includes(name))).length,
      restarts: looks.reduce((sum, { stats }) => sum + stats.restarts, 0),
      peakMb: this.target.peakMb,
    });
  }

  /** Waits for the expected counters to rise, because the last packets may still be in flight. */
  async counted(before, expected) {
    const until = performance.now() + 20_000;
    while (performance.now() < until) {
      const rises = risesOf(before, await this.target.order('look'));
      if (expected.every((reason) => rises[reason] > 0)) return;
      await sleep(lookEveryMs);
    }
  }

  close() {
    for (const { process: child } of [...this.members, this.attacker]) child.kill('SIGKILL');
  }
}

function risesOf(before, after) {
  const rises = {};
  for (const group of ['drops', 'wireDrops']) {
    for (const [reason, count] of Object.entries(after[group])) {
      const rise = count - (before[group][reason] ?? 0);
      if (rise > 0) rises[`${group}.${reason}`] = rise;
    }
  }
  return rises;
}

const encoded = (list) => list.map((bytes) => Buffer.from(bytes).toString('base64'));

async function attackPlain(arena) {
  const packets = (list) => (attacker) =>
    attacker.order('packets', { packets: encoded(list), times: size.packets });
  await arena.attack(
    'decompression bombs in packets',
    ['wireDrops.too-large'],
    packets([packetBomb()]),
  );
  await arena.attack('compounds in compounds', ['wireDrops.too-nested'], packets([nested()]));
  await arena.attack('Lamport times of 2⁶³ − 1', ['drops.bad-time'], packets(farTimes()));
  await arena.attack(
    'Lamport times of 2⁶⁴ − 1',
    ['drops.bad-time'],
    packets(farTimes(2n ** 64n - 1n)),
  );
  for (const [what, bytes] of Object.entries(greedyStreams())) {
    const reason = what.includes('−1') ? 'wireDrops.malformed' : 'wireDrops.too-large';
    const isOfEngine = what.includes('events');
    const isMerged = what.includes('nil');
    const expected = isMerged ? ['drops.bad-versions'] : [isOfEngine ? 'drops.too-large' : reason];
    const streams = encoded(Array.from({ length: size.streams }, () => bytes));
    await arena.attack(what, expected, (attacker) => attacker.order('streams', { streams }));
  }
  if (size.endless > 0)
    await arena.attack('streams without end', ['wireDrops.too-large'], (attacker) =>
      attacker.order('endless', { count: size.endless }),
    );
  if (size.drips > 0)
    await arena.attack('streams of a byte at a time', [], (attacker) =>
      attacker.order('drip', { count: size.drips, everyMs: 50 }),
    );
  await arena.attack('connections that say nothing', ['wireDrops.overload'], (attacker) =>
    attacker.order('halfOpen', { count: size.connections }),
  );
  await arena.attacker.order('letGo');
  await arena.attack('a flood of pings and junk', ['wireDrops.malformed'], (attacker) =>
    attacker.order('flood', { rate: size.rate, seconds: size.seconds }),
  );
  // Checks that the target accepts a push/pull again.
  await arena.members[1].order('join', arena.target.address);
  // This attack comes last, because it leaves the target no incarnation for further refutations.
  await arena.attack(
    'accusations one below the last incarnation',
    [],
    packets([accusation('m-0')]),
  );
}

async function attackEncrypted(arena) {
  const intent = codec.encodeSerf({
    kind: 'user-event',
    time: 3,
    name: 'heard',
    payload: null,
    coalesce: false,
  });
  const message = codec.encode({ kind: 'user', payload: intent });
  const { good, refused } = ciphertexts(securityOf({ key, label: 'blue' }), message);
  const packets = (bytes) => (attacker) =>
    attacker.order('packets', { packets: encoded([bytes]), times: size.packets });
  await arena.attack('ciphertexts sent again', [], packets(good));
  for (const [what, { bytes, reason }] of Object.entries(refused)) {
    await arena.attack(`ciphertexts ${what}`, [`wireDrops.${reason}`], packets(bytes));
  }
}

const results = [];
for (const [security, run] of [
  [{ key: undefined, label: '' }, attackPlain],
  [{ key, label: 'blue' }, attackEncrypted],
]) {
  const arena = await Arena.open(security);
  try {
    await run(arena);
  } finally {
    arena.close();
  }
  results.push(...arena.results);
}
console.log(JSON.stringify(results));
