/** What a reload that changes every service costs an agent, beside Consul. */

import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { makeFolder, removeFolder } from '../../test/support/machine/temporary-folder.ts';
import { Resources } from '../../test/support/processes/resources.ts';
import { startBuild, startConsul, whenAnswering } from '../consul/asked-agent.ts';
import type { AskedAgent } from '../consul/asked-agent.ts';
import { until } from '../harness/pause.ts';
import type { Case, Scenario } from '../harness/scenario.ts';
import { cpuMsDuring } from '../harness/usage.ts';

const reloads = 3;

export const reload: Scenario = {
  name: 'reload',
  title: 'A reload, beside Consul',
  about:
    "An agent has services with a TTL check in its configuration, and each reload changes a tag of every service. The figure is the CPU time of all threads until the agent's catalog shows the new tags. Here the Go agent is `consul agent -dev`, which keeps its state in memory. Folkmoot's agent has a data folder.",
  published: { kinds: ['go', 'folkmoot'], repeats: 3 },
  kinds: ['go', 'released', 'folkmoot'],
  figures: { 'CPU time': { unit: 'ms', better: 'lower' } },
  cases: [sizeOf(100), sizeOf(1_000)],
  quickCases: [sizeOf(5)],
  async run({ kind, case: { nodes: count } }) {
    const resources = new Resources();
    const folder = makeFolder();
    const file = join(folder, 'services.json');
    try {
      await writeFile(file, configOf(count, 'v0'));
      const flag = `-config-file=${file}`;
      const agent = resources.add(
        await (kind === 'go'
          ? startConsul([flag])
          : startBuild(kind === 'released' ? kind : 'folkmoot', [
              flag,
              `-data-dir=${join(folder, 'data')}`,
            ])),
      );
      await whenAnswering(agent);
      await whenShown(agent, count, 'v0');
      const samples: number[] = [];
      while (samples.length < reloads) {
        const tag = `v${samples.length + 1}`;
        await writeFile(file, configOf(count, tag));
        const work = async (): Promise<void> => {
          const response = await fetch(`http://${agent.http}/v1/agent/reload`, { method: 'PUT' });
          if (!response.ok) throw new Error(await response.text());
          await whenShown(agent, count, tag);
        };
        samples.push(await cpuMsDuring(agent.child.process.pid ?? 0, work));
      }
      return { 'CPU time': samples };
    } finally {
      await resources[Symbol.asyncDispose]();
      await removeFolder(folder);
    }
  },
};

function configOf(count: number, tag: string): string {
  const services = Array.from({ length: count }, (_, at) => ({
    name: `service-${at}`,
    port: 8_000 + at,
    tags: [tag],
    check: { ttl: '1h' },
  }));
  return JSON.stringify({ services });
}

/** Asks seldom, because the requests count too. */
async function whenShown({ http }: AskedAgent, count: number, tag: string): Promise<void> {
  const isShown = async (): Promise<boolean> => {
    const response = await fetch(`http://${http}/v1/catalog/services`);
    const tags = Object.values((await response.json()) as Record<string, readonly string[]>);
    return tags.filter((some) => some.includes(tag)).length === count;
  };
  if (!(await until(isShown, 300_000, 1_000))) throw new Error(`not all services have ${tag}`);
}

function sizeOf(services: number): Case {
  return { label: `${services.toLocaleString('en')} services`, nodes: services, profile: 'lan' };
}
