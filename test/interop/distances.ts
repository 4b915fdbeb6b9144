/** A Serf agent and two Folkmoot nodes find out how far they are from each other. */

import { expect } from 'vitest';
import { rttMs } from '../../src/coordinates/proximity.ts';
import type { CoordinateView } from '../../src/coordinates/proximity.ts';
import { Engine } from '../../src/core/engine.ts';
import { profiles } from '../../src/node/options/profiles.ts';
import { codec } from '../../src/wire/codec.ts';
import { startInline } from '../../src/workers/inline-host.ts';
import type { Runtime } from '../../src/workers/runtime.ts';
import { runtimeOptions } from '../support/nodes/runtime-options.ts';
import { RuntimeRecorder } from '../support/nodes/runtime-recorder.ts';
import { startGoAgent } from '../support/agents/go-agent.ts';
import type { GoAgent } from '../support/agents/go-agent.ts';
import { freePort } from '../support/machine/ports.ts';
import { openRelay } from '../support/network/relay.ts';
import { waitFor } from '../support/results/wait-for.ts';
import type { Peer } from '../support/machine/peers.ts';

/** Both Folkmoot nodes stand behind a relay, so the way between them leads through both. */
const ways = [
  { a: 'go', b: 'moot-1', rttMsMin: 40 },
  { a: 'go', b: 'moot-2', rttMsMin: 80 },
  { a: 'moot-1', b: 'moot-2', rttMsMin: 120 },
] as const;

/** Round trips of which the median is taken for the truth. */
const samplesMax = 15;

/** Throws if an estimate is not good yet. `rtt` is measured, and `rttMsMin` is the delay of the relays. */
type Judge = (
  estimate: number | undefined,
  truth: { rtt: number; rttMsMin: number },
  what: string,
) => void;

/** Waits until `judge` accepts each member's estimate of each round trip. */
export async function learnDistances(peer: Peer, judge: Judge): Promise<void> {
  await using go = await startGoAgent({ peer, name: 'go', profile: 'local' });
  await using folkmoot1 = await startDistant('moot-1', 40);
  await using folkmoot2 = await startDistant('moot-2', 80);
  for (const { runtime } of [folkmoot1, folkmoot2]) {
    const target = { ip: '127.0.0.1', port: go.port };
    await runtime.command({ kind: 'join', targets: [target], ignoreOld: false });
  }
  const nodes = { 'moot-1': folkmoot1, 'moot-2': folkmoot2 };
  await waitFor(
    async () => {
      const truths = await Promise.all(
        ways.map(async ({ a, b, rttMsMin }) => {
          const rtt = await nodes[b].measure(a);
          expect(rtt).toBeGreaterThanOrEqual(rttMsMin - 1);
          return { a, b, rtt, rttMsMin };
        }),
      );
      for (const { a, b, rtt, rttMsMin } of truths) {
        judge(await goEstimate(go, a, b), { rtt, rttMsMin }, `${a}, ${b} by go`);
        judge(rttMs(folkmoot1.coordinates, a, b), { rtt, rttMsMin }, `${a}, ${b} by moot-1`);
        judge(rttMs(folkmoot2.coordinates, a, b), { rtt, rttMsMin }, `${a}, ${b} by moot-2`);
      }
      return true;
    },
    { describe: 'all estimates are right', deadlineMs: 150_000, everyMs: 1_000 },
  );
  expect(await folkmoot1.runtime.stats()).toMatchObject({ coordinateResets: 0 });
  expect(await go.serf('info')).toMatch(/coordinate_resets = 0/);
}

/** As the Go agent's own command tells it. */
async function goEstimate(go: GoAgent, a: string, b: string): Promise<number> {
  const said = await go.serf('rtt', a, b);
  return Number(/rtt: (?<ms>[\d.]+) ms/.exec(said)?.groups?.['ms'] ?? NaN);
}

/** A Folkmoot node that every packet takes `delayMs` to. */
async function startDistant(name: string, delayMs: number): Promise<DistantNode> {
  const port = await freePort('127.0.0.1');
  const relay = await openRelay({ packet: () => [delayMs] });
  relay.target = port;
  let engine: Engine | undefined;
  // Of the local profile's 200 ms a busy machine would leave too little.
  const options = runtimeOptions({ name, bind: { ip: '127.0.0.1', port }, engine: profiles.lan });
  const samples = new Map<string, number[]>();
  const runtime = await startInline(
    { ...options, advertise: { ip: '127.0.0.1', port: relay.port } },
    new RuntimeRecorder(),
    {
      createEngine: (engineOptions, now) => {
        engine = new Engine(engineOptions, { codec, random: Math.random }, now);
        return engine;
      },
    },
  );
  return {
    runtime,
    get coordinates() {
      return engine?.coordinates ?? new Map();
    },
    measure: async (to) => {
      const ping = {
        kind: 'ping',
        name: to,
        over: 'udp',
        bytes: undefined,
        timeoutMs: 5_000,
      } as const;
      const result = await runtime.command(ping);
      if (result.kind !== 'ping' || result.rttMs === undefined) throw new Error(`no ack of ${to}`);
      const latest = [...(samples.get(to) ?? []), result.rttMs].slice(-samplesMax);
      samples.set(to, latest);
      return latest.toSorted((one, other) => one - other)[latest.length >> 1] ?? NaN;
    },
    [Symbol.asyncDispose]: async () => {
      await runtime.close();
      relay[Symbol.dispose]();
    },
  };
}

interface DistantNode extends AsyncDisposable {
  readonly runtime: Runtime;
  readonly coordinates: CoordinateView;
  /**
   * What a round trip to a member takes at present, in ms. A busy machine passes packets on later than the
   * relays are told to, and coordinates follow what is, not what was meant.
   */
  measure(to: string): Promise<number>;
}
