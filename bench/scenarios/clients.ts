/** What callers see when one instance of ten is not well. */

import { setTimeout as pause } from 'node:timers/promises';
import { createNode } from 'folkmoot';
import { createRegistry } from 'folkmoot/registry';
import { Crew } from '../../test/support/processes/crew.ts';
import { grpcCaller, hedgingDelayMs, httpCaller, timeoutMs } from '../clients/callers.ts';
import type { Caller } from '../clients/callers.ts';
import { behaviours, startInstance } from '../clients/instances.ts';
import type { Behaviour } from '../clients/instances.ts';
import type { Case, Samples, Scenario } from '../harness/scenario.ts';
import { percentile } from '../harness/statistics.ts';

const perSecond = 200;
const seconds = 40;
const lost = { unit: '%', better: 'lower' } as const;
const time = { unit: 'ms', better: 'lower', ceiling: timeoutMs } as const;

export const clients: Scenario = {
  name: 'clients',
  title: 'Clients: one bad instance of ten',
  about: `A client sends ${perSecond} requests a second for ${seconds} s. A healthy instance answers in ${behaviours.well.afterMs} ms. In the column "slow", the bad instance answers in ${behaviours.slow.afterMs} ms. In the column "failing", it answers with errors. In the column "silent", it never answers. A request counts as lost if it fails or takes more than 1 s. Each cell compares three clients: "plain", "Folkmoot" and "hedged". The "plain" client uses undici's \`BalancedPool\` for HTTP, and the \`round_robin\` balancer of grpc-js for gRPC. The "Folkmoot" client uses \`outlierDetection\`, which finds a slow instance after 10 s. The "hedged" client uses \`outlierDetection\` too. In addition, it sends a copy of each request that is still unanswered after ${hedgingDelayMs} ms.`,
  kinds: ['plain', 'folkmoot', 'hedged'],
  figures: { 'HTTP, lost': lost, 'HTTP, p99': time, 'gRPC, lost': lost, 'gRPC, p99': time },
  cases: [caseOf('slow'), caseOf('failing'), caseOf('silent')],
  quickCases: [caseOf('failing')],
  async run({ kind, isQuick, case: { label, nodes } }) {
    const crew = new Crew();
    try {
      const node = crew.add(await createNode({ bind: '127.0.0.1:0', logger: false }));
      const registry = await createRegistry(node);
      for (let index = 0; index < nodes; index += 1) {
        const instance = crew.add(await startInstance(index === 0 ? (label as Behaviour) : 'well'));
        await registry.register({ service: 'http', id: `http-${index}`, port: instance.httpPort });
        await registry.register({ service: 'grpc', id: `grpc-${index}`, port: instance.grpcPort });
      }
      const count = perSecond * (isQuick ? 1 : seconds);
      const [http, grpc] = await Promise.all([
        measure('HTTP', crew.add(httpCaller(kind, registry)), count),
        measure('gRPC', crew.add(grpcCaller(kind, registry)), count),
      ]);
      return { ...http, ...grpc };
    } finally {
      await crew[Symbol.asyncDispose]();
    }
  },
};

/** Sends at a steady rate, whether earlier requests were answered or not. */
async function measure(name: string, caller: Caller, count: number): Promise<Samples> {
  const startedAt = performance.now();
  const calls: Promise<{ readonly isGood: boolean; readonly ms: number }>[] = [];
  for (let index = 0; index < count; index += 1) {
    const earlyMs = startedAt + (index * 1_000) / perSecond - performance.now();
    if (earlyMs > 0) await pause(earlyMs);
    const sentAt = performance.now();
    calls.push(caller.call().then((isGood) => ({ isGood, ms: performance.now() - sentAt })));
  }
  const results = await Promise.all(calls);
  const times = results.map(({ ms }) => ms);
  return {
    [`${name}, lost`]: (100 * results.filter(({ isGood }) => !isGood).length) / count,
    [`${name}, p99`]: percentile(times, 0.99),
  };
}

function caseOf(label: Behaviour): Case {
  return { label, nodes: 10, profile: 'lan' };
}
