/** What a call by name costs its caller, compared with a call by address. */

import { fileURLToPath } from 'node:url';
import { Child } from '../../test/support/processes/child.ts';
import { Resources } from '../../test/support/processes/resources.ts';
import { waitFor } from '../../test/support/results/wait-for.ts';
import type { Plan } from '../clients/call-cost/cpu-times.ts';
import type { Case, Figure, Samples, Scenario } from '../harness/scenario.ts';

const program = fileURLToPath(new URL('../clients/call-cost/calls-process.mjs', import.meta.url));
const baseline = 'by address';
const warmUpRequests = 6_000;
/** With fewer requests, one major garbage collection decides the result of the side that it happens to hit. */
const measuredRequests = 30_000;

/**
 * `floor` is a call by address with the feature that Folkmoot needs of the library: an empty interceptor in undici, and
 * an idle timeout in `node:http`.
 */
const clients = [
  {
    client: 'undici',
    protocol: 'http',
    requestsPerRound: 1_000,
    sides: ['floor', 'by name', 'round-robin', 'guarded', 'interceptor'],
  },
  {
    client: 'node:http',
    protocol: 'http',
    requestsPerRound: 1_000,
    sides: ['floor', 'by name', 'guarded'],
  },
  { client: 'gRPC', protocol: 'grpc', requestsPerRound: 300, sides: ['by name', 'guarded'] },
] as const;

const figures: Record<string, Figure> = {};
for (const { client, sides } of clients) {
  figures[`${client}, ${baseline}`] = { unit: 'µs', better: 'lower' };
  for (const side of sides) figures[`${client}, ${side}`] = { unit: '×', better: 'lower' };
}

export const calls: Scenario = {
  name: 'calls',
  title: 'Clients: the cost of a call by name',
  about:
    'The caller keeps 32 small requests in flight, and the servers run in another process. "By address" is its CPU time for one request when it calls the servers in turn, with the `Agent` of undici or Node.js, or the `round_robin` of grpc-js. The other rows are multiples of that, measured in alternating rounds of the same process. "Floor" is a call by address through an empty interceptor of undici, or with an idle timeout in `node:http`. "By name" uses the defaults, and "round-robin" measures no load. "Guarded" adds `outlierDetection` and, for HTTP, `retryBudget`.',
  published: { figures: /by address|floor|by name|round-robin|guarded/, repeats: 5 },
  kinds: ['folkmoot'],
  figures,
  cases: [caseOf(10), caseOf(1_000)],
  quickCases: [caseOf(10)],
  async run({ isQuick, case: { nodes } }) {
    const samples: Samples[] = [];
    for (const { client, protocol, requestsPerRound } of clients) {
      const rounds = {
        warmUpRounds: isQuick ? 0 : warmUpRequests / requestsPerRound,
        rounds: isQuick ? 1 : measuredRequests / requestsPerRound,
      };
      samples.push(await measure({ client, requestsPerRound, ...rounds }, protocol, nodes));
    }
    return Object.assign({}, ...samples) as Samples;
  },
};

async function measure(
  plan: Omit<Plan, 'ports'>,
  protocol: string,
  count: number,
): Promise<Samples> {
  const resources = new Resources();
  const ask = <Result>(...args: string[]): Promise<Result> =>
    resultOf(resources.add(new Child({ command: process.execPath, args: [program, ...args] })));
  try {
    const ports = await ask<number[]>('serve', protocol, String(count));
    const times = await ask<Record<string, number>>('call', JSON.stringify({ ...plan, ports }));
    const entries = Object.entries(times).map(([side, time]) => [
      `${plan.client}, ${side}`,
      side === baseline ? time : time / (times[baseline] ?? Number.NaN),
    ]);
    return Object.fromEntries(entries) as Samples;
  } finally {
    await resources[Symbol.asyncDispose]();
  }
}

/** The first line of JSON that the process prints. */
async function resultOf<Result>(child: Child): Promise<Result> {
  const find = (): string | undefined => child.lines.find((line) => /^[[{]["\d]/.test(line));
  await waitFor(() => child.hasEnded || find() !== undefined, { deadlineMs: 300_000 });
  const line = find();
  if (line === undefined) throw new Error(`the process broke off: ${child.text()}`);
  return JSON.parse(line) as Result;
}

function caseOf(nodes: number): Case {
  return { label: `${nodes.toLocaleString('en')} instances`, nodes, profile: 'lan' };
}
