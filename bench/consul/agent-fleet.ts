/** A cluster of agents that serve Consul's HTTP API: Folkmoot's, or one Consul server in memory and its clients. */

import { fileURLToPath } from 'node:url';
import { Child } from '../../test/support/processes/child.ts';
import type { Resources } from '../../test/support/processes/resources.ts';
import { serverProgram } from '../../test/support/machine/peer-records.ts';
import { freePort } from '../../test/support/machine/ports.ts';
import { temporaryFolder } from '../../test/support/machine/temporary-folder.ts';
import { until } from '../harness/pause.ts';

export interface FleetAgent {
  /** The root of its API, with a final slash. */
  readonly url: string;
  readonly pid: number;
}

const ip = '127.0.0.1';
const program = fileURLToPath(new URL('../../dist/agent/main.js', import.meta.url));

/** Resolves when each agent lists all. `resources` ends them. */
export async function startAgentFleet(
  kind: 'go' | 'folkmoot',
  count: number,
  resources: Resources,
): Promise<readonly FleetAgent[]> {
  const consul = serverProgram('consul');
  if ('reason' in consul) throw new Error(`there is no Consul: ${consul.reason}`);
  const folder = resources.add(temporaryFolder()).path;
  const seed = await freePort(ip);
  const agents: FleetAgent[] = [];
  for (let at = 0; at < count; at += 1) {
    const gossip = at === 0 ? seed : await freePort(ip);
    const [http, rpc] = [await freePort(ip), await freePort(ip)];
    const common = [
      'agent',
      `-node=n${at}`,
      '-log-level=err',
      `-retry-join=${ip}:${seed}`,
      '-retry-interval=1s',
    ];
    const forConsul = [
      at === 0 ? '-dev' : `-data-dir=${folder}/${at}`,
      `-bind=${ip}`,
      '-hcl=disable_update_check=true',
      `-hcl=ports { serf_lan=${gossip} http=${http} server=${rpc} serf_wan=-1 dns=-1 grpc=-1 }`,
    ];
    const forFolkmoot = [
      `-bind=${ip}:${gossip}`,
      `-http-addr=${ip}:${http}`,
      `-rpc-addr=${ip}:${rpc}`,
    ];
    const child = new Child(
      kind === 'go'
        ? { command: consul.binary, args: [...common, ...forConsul] }
        : { command: process.execPath, args: [program, ...common, ...forFolkmoot] },
    );
    resources.add({ [Symbol.asyncDispose]: () => child.kill() });
    agents.push({ url: `http://${ip}:${http}/v1/`, pid: child.process.pid ?? 0 });
  }
  for (const { url } of agents) {
    const listsAll = (): Promise<boolean> =>
      fetch(`${url}catalog/nodes`)
        .then(async (response) => ((await response.json()) as unknown[]).length === count)
        .catch(() => false);
    if (!(await until(listsAll, 60_000, 200))) throw new Error(`${url} does not list all agents`);
  }
  return agents;
}
