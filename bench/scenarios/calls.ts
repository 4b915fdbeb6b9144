/** What a call by name costs its caller, compared with a call by address. */

import { fileURLToPath } from 'node:url';
import { Child } from '../../test/support/child.ts';
import { Crew } from '../../test/support/crew.ts';
import { waitFor } from '../../test/support/wait-for.ts';
import type { Plan } from '../calls/cpu-times.ts';
import type { Case, Figure, Samples, Scenario } from '../scenario.ts';

const program = fileURLToPath(new URL('../calls-process.mjs', import.meta.url));
const baseline = 'by address';
const warmUpRequests = 6_000;
/** With fewer requests, one major garbage collection decides the result of the side that it happens to hit. */
const measuredRequests = 30_000;

const clients = [
  {
    client: 'undici',
    protocol: 'http',
    requestsPerRound: 1_000,
    sides: ['floor', 'shuffled', 'by name', 'round-robin', 'guarded', 'interceptor'],
  },
  {
    client: 'node:http',
    protocol: 'http',
    requestsPerRound: 1_000,
    sides: ['floor', 'shuffled', 'by name', 'guarded'],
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
  about: [
    "This benchmark measures the caller's CPU time for one small request. The caller keeps 32 requests in flight, and the servers run in another process.",
    'The rows "by address" are the baseline. In these rows, the caller sends requests to the addresses of the servers in turn,',
    "with undici's `Agent`, Node's `Agent`, or the `round_robin` balancer of grpc-js.",
    'Each of the other rows shows the CPU time of a variant, divided by the CPU time of the baseline. The baseline and its variants run in the same process, in alternating rounds.',
    'The "floor" rows show what one feature of the client library costs without Folkmoot. They are calls by address, as in the baseline. With undici, they add an interceptor that does nothing. With `node:http`, they add the idle timeout for sockets that `RegistryAgent` also sets.',
    'The "shuffled" rows are calls by address in random order, which makes the CPU caches less effective. In the rows "by name", the caller uses the service name, and Folkmoot picks the instances with its default strategy. In the row "round-robin", the caller also uses the service name, but Folkmoot picks the instances in turn.',
    'The "guarded" rows are calls by name with `outlierDetection`. With undici and `node:http`, the guarded calls also use `retryBudget`. The row "interceptor" uses `registryInterceptor`, while the other undici calls by name use `registryDispatcher`.',
  ].join(' '),
  kinds: ['ours'],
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
  const crew = new Crew();
  const ask = <Result>(...args: string[]): Promise<Result> =>
    resultOf(crew.add(new Child({ command: process.execPath, args: [program, ...args] })));
  try {
    const ports = await ask<number[]>('serve', protocol, String(count));
    const times = await ask<Record<string, number>>('call', JSON.stringify({ ...plan, ports }));
    const entries = Object.entries(times).map(([side, time]) => [
      `${plan.client}, ${side}`,
      side === baseline ? time : time / (times[baseline] ?? Number.NaN),
    ]);
    return Object.fromEntries(entries) as Samples;
  } finally {
    await crew[Symbol.asyncDispose]();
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
