/** Five servers and a caller for each client. Each is a process with a node, on a host of its own. Needs root. */

import { fileURLToPath } from 'node:url';
import { OrderedChild } from '../../../test/support/processes/ordered-child.ts';
import { Resources } from '../../../test/support/processes/resources.ts';
import { createNetwork } from '../../../test/support/machine/namespaces.ts';
import type { NamespaceHost, Network } from '../../../test/support/machine/namespaces.ts';
import { builds } from '../../harness/builds.ts';
import type { Build } from '../../harness/builds.ts';

const program = fileURLToPath(new URL('calling-process.mjs', import.meta.url));

export const clients = ['undici', 'node:http', 'gRPC'] as const;
const serverCount = 5;

/** The outcome of one request. Times are those of {@link now}. */
export interface Call {
  readonly id: string;
  readonly method: 'GET' | 'POST';
  readonly sentAt: number;
  readonly tookMs: number;
  /** Whether the headers of the answer arrived. After that, no client can send the request again. */
  readonly hasBegun: boolean;
  readonly error: string | undefined;
}

export interface Failure {
  readonly name: string;
  readonly at: number;
}

export interface Fleet {
  readonly network: Network;
  readonly servers: readonly FleetProcess[];
  /** In the order of {@link clients}. */
  readonly callers: readonly FleetProcess[];
  /** Starts a process with a node that has no registry and has not joined yet. */
  startMember(): Promise<FleetProcess>;
}

/** Milliseconds of a clock that all processes of the machine share. */
export function now(): number {
  return Number(process.hrtime.bigint()) / 1e6;
}

/** Runs `work` once every caller knows every server. */
export async function withFleet<Result>(
  build: Build,
  work: (fleet: Fleet) => Promise<Result>,
): Promise<Result> {
  const roles = [...Array.from({ length: serverCount }, () => 'server'), ...clients];
  const network = await createNetwork(roles.length + 1);
  const resources = new Resources();
  const start = async (role: string, index: number): Promise<FleetProcess> => {
    const host = network.hosts[index] as NamespaceHost;
    const plan = {
      root: builds[build],
      role,
      ip: host.ip,
      seed: network.hosts[0]?.ip,
      servers: serverCount,
    };
    const args = [program, JSON.stringify(plan)];
    const child = resources.add(new OrderedChild({ args, prefix: host.prefix }));
    await child.ready;
    return { child, host, ask: child.order.bind(child) };
  };
  try {
    const all = await Promise.all(roles.map(start));
    for (const one of all.slice(1)) await one.ask('join');
    const [servers, callers] = [all.slice(0, serverCount), all.slice(serverCount)];
    await askAll(callers, 'find');
    return await work({
      network,
      servers,
      callers,
      startMember: () => start('member', roles.length),
    });
  } finally {
    await resources[Symbol.asyncDispose]();
    await network[Symbol.asyncDispose]();
  }
}

export function askAll<Result>(
  all: readonly FleetProcess[],
  command: string,
  argument?: unknown,
): Promise<Result[]> {
  return Promise.all(all.map((one) => one.ask<Result>(command, argument)));
}

export interface FleetProcess {
  readonly child: OrderedChild;
  /** The name of its node is the IP address of the host. */
  readonly host: NamespaceHost;
  /** Runs a command of `calling-process.mjs`. */
  readonly ask: OrderedChild['order'];
}
