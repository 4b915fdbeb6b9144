/** A real Prometheus, set up by the lines of the manual: it scrapes an agent, and finds services by it. */
// @module-tag long

import { writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Child } from '../support/processes/child.ts';
import { Resources } from '../support/processes/resources.ts';
import { startFolkmootAgent } from '../support/agents/folkmoot-agent.ts';
import { linesOf } from '../support/results/page-lines.ts';
import { serverProgram } from '../support/machine/peer-records.ts';
import { freePort } from '../support/machine/ports.ts';
import { makeFolder, removeFolder } from '../support/machine/temporary-folder.ts';
import { waitFor } from '../support/results/wait-for.ts';

const program = serverProgram('prometheus');
const binary = 'binary' in program ? program.binary : '';
const reason = 'reason' in program ? program.reason : '';
const name = 'say "a\\b"';

const resources = new Resources();
let home = '';
let web = 0;
let agent = '';
let prometheus = '';

interface Target {
  readonly health: string;
  readonly scrapeUrl: string;
  readonly discoveredLabels: Readonly<Record<string, string>>;
}

async function ask<T>(path: string): Promise<T> {
  const response = await fetch(`http://${prometheus}/api/v1/${path}`);
  return ((await response.json()) as { readonly data: T }).data;
}

const targetsOf = async (job: string): Promise<readonly Target[]> => {
  const { activeTargets } = await ask<{ readonly activeTargets: readonly Target[] }>('targets');
  return activeTargets.filter(({ discoveredLabels }) => discoveredLabels['job'] === job);
};

describe.skipIf(binary === '')(`Prometheus ${reason}`, () => {
  beforeAll(async () => {
    home = makeFolder();
    const server = createServer((_, response) => response.end('orders_total 3\n'));
    web = await freePort('127.0.0.1');
    server.listen(web, '127.0.0.1');
    resources.add({ [Symbol.asyncDispose]: async () => void server.close() });
    agent = `127.0.0.1:${await freePort('127.0.0.1')}`;
    prometheus = `127.0.0.1:${await freePort('127.0.0.1')}`;
    const services = [{ service: 'web', port: web, tags: ['v1', 'say "hello"\n'] }];
    resources.add(
      await startFolkmootAgent({ name, flags: [`-http-addr=${agent}`], config: { services } }),
    );
    const here = { '127.0.0.1:8500': agent };
    const [scraped, found] = [
      linesOf('operations/METRICS.md', 'yaml', here),
      linesOf('reference/CONSUL-HTTP.md', 'yaml', here),
    ].map((lines) => lines.replace('scrape_configs:\n', ''));
    const often = found?.replace(/^( +)- url: .*$/m, '$&\n$1  refresh_interval: 1s');
    const global = 'global: { scrape_interval: 1s, scrape_timeout: 1s }\n';
    const file = join(home, 'prometheus.yml');
    await writeFile(file, `${global}scrape_configs:\n${scraped}${often}`);
    const flags = [`--storage.tsdb.path=${home}/data`, `--web.listen-address=${prometheus}`];
    resources.add(new Child({ command: binary, args: [`--config.file=${file}`, ...flags] }));
    await waitFor(async () => (await fetch(`http://${prometheus}/-/ready`)).ok);
  });

  afterAll(async () => {
    await resources[Symbol.asyncDispose]();
    await removeFolder(home);
  });

  it('scrapes an agent, whatever the name of its node', async () => {
    await waitFor(async () => (await targetsOf('folkmoot'))[0]?.health === 'up');
    const query = encodeURIComponent('folkmoot_node_info');
    const { result } = await ask<{
      readonly result: readonly { readonly metric: Readonly<Record<string, string>> }[];
    }>(`query?query=${query}`);
    expect(result.map(({ metric }) => metric['node'])).toEqual([name]);
  });

  it('finds services by an agent, and loses those that are gone', async () => {
    const target = await waitFor(async () => {
      const [first] = await targetsOf('services');
      return first?.health === 'up' && first;
    });
    expect(target).toMatchObject({
      scrapeUrl: `http://127.0.0.1:${web}/metrics`,
      discoveredLabels: {
        __meta_folkmoot_service: 'web',
        __meta_folkmoot_node: name,
        __meta_folkmoot_tags: ',v1,say "hello"\n,',
      },
    });
    const path = `http://${agent}/v1/agent/service/deregister/web`;
    expect((await fetch(path, { method: 'PUT' })).status).toBe(200);
    await waitFor(async () => (await targetsOf('services')).length === 0);
  });
});
