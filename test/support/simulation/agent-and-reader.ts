/** The services of an agent with a data folder in memory, and a second member that reads them, in the simulator. */

import { AgentServices } from '../../../src/agent/daemon/agent-services.ts';
import type { ServicesSetting } from '../../../src/agent/daemon/agent-services.ts';
import { Closers } from '../../../src/agent/daemon/closers.ts';
import { fileText, parseStored } from '../../../src/agent/daemon/registrations-format.ts';
import type { Declarations, JudgedDeclarations } from '../../../src/agent/config/judge-services.ts';
import { silentLogger } from '../../../src/node/logger.ts';
import type { ServiceInstance } from '../../../src/registry/api.ts';
import { createRegistry } from '../../../src/registry/create-registry.ts';
import type { ServiceRegistry } from '../../../src/registry/service-registry.ts';
import { startCluster } from '../../../src/testing/index.ts';

const services = ['web', 'db'] as const;

export async function startAgentAndReader(first: Declarations, limits = {}) {
  let files = first;
  let disk = fileText({ generation: '', savedAt: 0 }, []);
  const file = {
    path: 'registrations',
    take: () => ({ ...parseStored(disk, ''), savedAt: Date.now() }),
    save: async (stored: readonly object[]) => {
      const lines = stored.map((one) => JSON.stringify(one));
      disk = fileText({ generation: '', savedAt: 0 }, lines);
    },
    keepCopy: () => undefined,
  };
  /** Every list of healthy instances that either member has had. */
  const seen: { service: (typeof services)[number]; ports: number[] }[] = [];
  const warnings: object[] = [];
  const log = { ...silentLogger, warn: (fields: object) => void warnings.push(fields) };
  const options = { nodes: ['reader', 'agent'], seed: 1, node: { logger: false } } as const;
  const cluster = await startCluster(options, async (node) => {
    const plan = { zone: '', limits, ...files };
    const setting = { node, plan, file, log, closers: new Closers() };
    const agent =
      node.name === 'agent'
        ? await AgentServices.open(setting as unknown as ServicesSetting)
        : undefined;
    const registry =
      agent?.registry ?? ((await createRegistry(node, { limits })) as ServiceRegistry);
    for (const service of services) {
      registry.watch(service).subscribe(({ instances }) => {
        seen.push({ service, ports: instances.map(({ port }) => port) });
      });
    }
    return { agent, registry };
  });
  await cluster.run(1_000);
  const registryOf = (name: string) => cluster.apps.get(name)?.registry as ServiceRegistry;
  const onAgent = async <T>(work: (agent: AgentServices) => Promise<T>): Promise<T> => {
    try {
      return await cluster.call('agent', ({ agent }) => work(agent as AgentServices));
    } finally {
      await cluster.run(1_500);
    }
  };
  const checksOf = ({ checks }: ServiceInstance) =>
    checks.map(({ name, status }) => `${name}=${status}`);
  return {
    seen,
    warnings,
    own: <T>(work: (editor: ServiceRegistry['own']) => Promise<T>) =>
      onAgent(({ registry }) => work(registry.own)),
    reload: (next: Partial<JudgedDeclarations>) => {
      files = { services: [], nodeChecks: [], ...next };
      return onAgent((agent) => agent.reload(files));
    },
    restart: async () => {
      cluster.crash('agent');
      cluster.restart('agent');
      await cluster.run(8_000);
    },
    loseThread: async () => {
      cluster.crash('agent', { thread: true });
      await cluster.run(8_000);
    },
    disk: () => disk,
    editDisk: (edit: (text: string) => string) => void (disk = edit(disk)),
    outputs: (id: string) =>
      onAgent(async ({ registry }) =>
        registry.outputs(registry.own.get(id)?.instance as ServiceInstance),
      ),
    /** The id of each check, by the id of its service and its name. */
    checkIds: () =>
      new Map(
        registryOf('agent').own.all.flatMap((one) =>
          one.specs.map(({ name, id = name }) => [`${one.id} ${name}`, id] as const),
        ),
      ),
    /** The agent's services and node checks, as a member sees them. */
    lines: (member: 'agent' | 'reader') => {
      const registry = registryOf(member);
      const node = registry.nodeRecord('agent');
      const lines = registry.offeredBy('agent').map((one) => {
        const { id, service, port, tags, mode } = one;
        return [`${id} ${service}:${port} [${tags.join()}] ${mode}`, ...checksOf(one)].join(' ');
      });
      return [...lines, ...(node ? [['node', ...checksOf(node)].join(' ')] : [])].sort();
    },
  };
}
