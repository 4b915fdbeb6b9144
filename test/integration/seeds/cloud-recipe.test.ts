/**
 * The recipe of docs/guides/CLOUD-SEEDS.md, run as it stands against a mock of EC2 on loopback. Endpoint, region and made-up
 * credentials are all given, so that the SDK and the command look for nothing elsewhere.
 */
// @module-tag long

import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { devNull } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';

import { createNode } from 'folkmoot';
import { describe, expect, it } from 'vitest';

import { Child } from '../../support/processes/child.ts';
import { hasLoopbackRange } from '../../support/machine/host.ts';
import { freePort } from '../../support/machine/ports.ts';
import { findProgram } from '../../support/machine/programs.ts';
import { makeFolder, removeFolder } from '../../support/machine/temporary-folder.ts';
import { waitFor } from '../../support/results/wait-for.ts';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const page = readFileSync(join(root, 'docs/guides/CLOUD-SEEDS.md'), 'utf8');
const codeOf = (language: string) => page.split(`\`\`\`${language}\n`)[1]?.split('```')[0] ?? '';
const key = Buffer.alloc(32, 7).toString('base64');

/** A member at 127.0.0.2, and an EC2 whose second page lists it, after an instance without an address and a dead one. */
async function startCloud() {
  const port = await freePort('0.0.0.0');
  const member = await createNode({ name: 'first', bind: `127.0.0.2:${port}`, encryptKey: key });
  const requests: Record<string, string>[] = [];
  const server = createServer((request, response) => {
    void text(request).then((body) => {
      const parameters = Object.fromEntries(new URLSearchParams(body));
      requests.push(parameters);
      const answer =
        parameters['NextToken'] === 'more'
          ? instancesOf('<item><privateIpAddress>127.0.0.2</privateIpAddress></item>')
          : `${instancesOf('<item><instanceId>i-1</instanceId></item><item><privateIpAddress>127.0.0.3</privateIpAddress></item>')}<nextToken>more</nextToken>`;
      response.end(`<DescribeInstancesResponse>${answer}</DescribeInstancesResponse>`);
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const folder = makeFolder();
  return {
    bind: `127.0.0.1:${port}`,
    endpoint,
    folder,
    env: {
      AWS_ENDPOINT_URL: endpoint,
      AWS_ENDPOINT_URL_EC2: endpoint,
      AWS_REGION: 'eu-west-1',
      AWS_DEFAULT_REGION: 'eu-west-1',
      AWS_ACCESS_KEY_ID: 'made-up',
      AWS_SECRET_ACCESS_KEY: 'made-up',
      AWS_EC2_METADATA_DISABLED: 'true',
      AWS_CONFIG_FILE: devNull,
      AWS_SHARED_CREDENTIALS_FILE: devNull,
      NO_PROXY: '127.0.0.1',
      no_proxy: '127.0.0.1',
    },
    member,
    requests,
    async [Symbol.asyncDispose]() {
      server.close();
      server.closeAllConnections();
      await member.shutdown();
      await removeFolder(folder);
    },
  };
}

async function expectJoin(
  { member, requests }: Awaited<ReturnType<typeof startCloud>>,
  child: Child,
) {
  await waitFor(() => child.hasEnded || member.members.has('second'), { deadlineMs: 60_000 });
  expect(member.members.get('second')?.status, child.text()).toBe('alive');
  expect(requests[0]).toMatchObject({
    Action: 'DescribeInstances',
    'Filter.1.Name': 'tag:cluster',
    'Filter.1.Value.1': 'shop',
  });
}

function instancesOf(items: string): string {
  return `<reservationSet><item><instancesSet>${items}</instancesSet></item></reservationSet>`;
}

describe.runIf(hasLoopbackRange).concurrent('the recipe for a cloud', () => {
  it("joins a program's node to an instance that the SDK lists", async () => {
    await using cloud = await startCloud();
    // Tests share a machine, so the node gets a name and a port.
    const program = codeOf('js').replace(
      'createNode({',
      `$& name: 'second', bind: '${cloud.bind}',`,
    );
    await using child = new Child({
      command: process.execPath,
      args: ['--input-type=module', '--eval', program],
      env: { ...cloud.env, FOLKMOOT_ENCRYPT_KEY: key },
    });
    await expectJoin(cloud, child);
  });

  it.skipIf(findProgram('aws') === undefined)(
    'joins an agent to an instance that the command aws lists',
    async () => {
      await using cloud = await startCloud();
      const file = join(cloud.folder, 'seeds.json');
      // Older versions of the command ignore the variable for the endpoint.
      writeFileSync(
        file,
        codeOf('json').replace('exec=aws', `$& --endpoint-url ${cloud.endpoint}`),
      );
      const rpc = `-rpc-addr=127.0.0.1:${await freePort('127.0.0.1')}`;
      const flags = [`-config-file=${file}`, '-node=second', `-bind=${cloud.bind}`, rpc];
      await using child = new Child({
        command: process.execPath,
        args: [join(root, 'dist/agent/main.js'), 'agent', ...flags],
        env: { ...cloud.env, FOLKMOOT_ENCRYPT_KEY: key },
      });
      await expectJoin(cloud, child);
    },
  );
});
