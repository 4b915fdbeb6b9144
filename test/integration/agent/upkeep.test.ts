/** An operator sees a node's release, an agent's last reload, and a certificate that runs out. */

import { readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { createNode, formatAddress } from 'folkmoot';
import { serveConsulHttp } from 'folkmoot/consul-http';
import { metricsText } from 'folkmoot/metrics';
import { serveRpc } from 'folkmoot/rpc';
import { firstValueFrom, takeWhile, toArray } from 'rxjs';
import { describe, expect, it } from 'vitest';

import { ringLinesMax } from '../../../src/agent/log/log-ring.ts';
import { validate } from '../../../src/agent/validate.ts';
import type { Examination } from '../../../src/diagnostics/doctor/examination.ts';
import { startFolkmootAgent } from '../../support/agents/folkmoot-agent.ts';
import type { FolkmootAgent } from '../../support/agents/folkmoot-agent.ts';
import { startHttpAgent } from '../../support/agents/http-agent.ts';
import { runFolkmootSubcommand } from '../../support/commands/run-subcommand.ts';
import { freePort } from '../../support/machine/ports.ts';
import { present } from '../../support/machine/releases.ts';
import { temporaryFolder } from '../../support/machine/temporary-folder.ts';
import { keptWarnings } from '../../support/results/kept-log.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { certificates } from '../../support/tls/certificates.ts';

const { version } = JSON.parse(readFileSync(join(present, 'package.json'), 'utf8'));
const buildInfo = `folkmoot_build_info{version="${version}"} 1\n`;

async function printed(rpcAddress: string, command: string) {
  const args = [command, '-format=json', `-rpc-addr=${rpcAddress}`];
  const { exitCode, stdout } = await runFolkmootSubcommand(args);
  expect(exitCode, stdout).toBe(0);
  return JSON.parse(stdout);
}

async function findings(rpcAddress: string, check: string): Promise<readonly string[]> {
  const examination: Examination = await printed(rpcAddress, 'doctor');
  return examination.findings
    .filter((one) => one.check === check)
    .map(({ verdict, text }) => `${verdict}: ${text}`);
}

/** The errors that a new monitor gets about the past. */
function pastErrors(agent: FolkmootAgent): Promise<readonly string[]> {
  return agent.rpc(async (client) => {
    const end = `end-${performance.now()}`;
    const line$ = client.monitor('DEBUG').pipe(takeWhile((line) => !line.includes(end)));
    const lines = firstValueFrom(line$.pipe(toArray()));
    await client.stats();
    await client.forceLeave(end);
    return (await lines).filter((line) => line.includes('[ERR]'));
  });
}

it.concurrent.each([
  [true, [expect.stringMatching(/^warn: allow_unencrypted is set beside a key/)]],
  [false, []],
])('the doctor judges allow_unencrypted: %s beside a key', async (isAllowed, expected) => {
  const config = { encrypt_key: Buffer.alloc(32).toString('base64'), allow_unencrypted: isAllowed };
  await using agent = await startFolkmootAgent({ config });
  expect(await findings(agent.rpcAddress, 'access')).toEqual(expected);
});

describe.concurrent('the release', () => {
  it("is in an agent's log, info, doctor and metrics, but not in its tags or Consul's version", async () => {
    await using agent = await startHttpAgent({ name: 'a' });
    const { rpcAddress } = agent.process;
    const get = async (path: string) =>
      (await fetch(`http://127.0.0.1:${agent.httpPort}${path}`)).text();
    await agent.process.says(`[INFO] agent: Folkmoot ${version} on Node.js`);
    const info = await printed(rpcAddress, 'info');
    expect(info.agent).toEqual({ name: 'a', release: version });
    expect(JSON.stringify(info.tags)).not.toContain(version);
    expect(await findings(rpcAddress, 'release')).toEqual([
      `ok: this node runs Folkmoot ${version}`,
    ]);
    expect(await get('/metrics')).toContain(buildInfo);
    expect(JSON.parse(await get('/v1/agent/self')).Config.Version).toBe('1.8.7');
  });

  it('is shown by an embedded node too, also after its end', async () => {
    const lines: string[] = [];
    const info = (_: object, text: string) => void lines.push(text);
    const logger = { ...keptWarnings().logger, info };
    await using node = await createNode({ bind: '127.0.0.1:0', logger });
    await using server = await serveRpc(node, { listen: '127.0.0.1:0' });
    expect(lines).toEqual([`Folkmoot ${version} on Node.js ${process.versions.node}`]);
    expect((await printed(formatAddress(server.address), 'info')).agent.release).toBe(version);
    expect((await metricsText(node)).text).toContain(buildInfo);
    await node.shutdown();
    expect((await metricsText(node)).text).toContain(buildInfo);
  });
});

describe.concurrent('a failed reload', () => {
  it.each([
    ['an invalid file', { bogus: 1 }, 'unknown keys: bogus'],
    ['a part that is refused', { event_handlers: ['foo=bar.sh'] }, 'event handlers stay'],
  ])('shows until a reload succeeds: %s', async (_, config, reason) => {
    await using http = await startHttpAgent({ name: 'a' });
    const { process: agent } = http;
    const url = `http://127.0.0.1:${http.httpPort}`;
    const shown = async () => ({
      metric: /^folkmoot_reload_failed (.*)/m.exec(
        await (await fetch(`${url}/metrics`)).text(),
      )?.[1],
      doctor: await findings(agent.rpcAddress, 'reload'),
      monitor: await pastErrors(agent),
    });
    expect(await shown()).toEqual({ metric: '0', doctor: [], monitor: [] });

    await agent.configure(config);
    agent.signal('SIGHUP');
    await agent.says('[ERR] agent: the reload has failed');
    const failed = {
      metric: '1',
      doctor: [expect.stringMatching(`^warn: the last reload, \\d+ s ago, failed: .*${reason}`)],
      monitor: [expect.stringContaining(reason)],
    };
    expect(await shown()).toEqual(failed);
    const refused = await fetch(`${url}/v1/agent/reload`, { method: 'PUT' });
    expect([refused.status, await refused.text()]).toEqual([500, expect.stringContaining(reason)]);
    // Each request logs a line.
    await agent.rpc(async (client) => {
      for (let count = 0; count < ringLinesMax; count += 1) await client.forceLeave('nobody');
    });
    expect(await shown()).toEqual(failed);

    await agent.configure({});
    expect((await fetch(`${url}/v1/agent/reload`, { method: 'PUT' })).status).toBe(200);
    const doctor = [expect.stringMatching(/^ok: the last reload, \d+ s ago, succeeded$/)];
    expect(await shown()).toEqual({ metric: '0', doctor, monitor: [] });
  });
});

describe.concurrent('an expired certificate of the HTTP port', () => {
  const expiry = 'the HTTP port, the certificate expired at 2024-02-01T00:00:00Z';

  it('gets a warning from validate, the start, each reload and the doctor, until it is renewed', async () => {
    using folder = temporaryFolder();
    const [cert = '', key = '', file = ''] = ['cert', 'key', 'agent.json'].map((name) =>
      join(folder.path, name),
    );
    const address = `127.0.0.1:${await freePort('127.0.0.1')}`;
    const config = { http_addr: address, http_cert_file: cert, http_key_file: key };
    await writeFile(cert, certificates.expired.cert);
    await writeFile(key, certificates.expired.key);
    await writeFile(file, JSON.stringify({ ...config, bind: '127.0.0.1' }));
    let said = '';
    const keep = (text: string | Uint8Array) => void (said += String(text));
    expect(await validate([file], { out: keep, err: keep, environment: {} })).toBe(0);
    expect(said).toContain(expiry);

    await using agent = await startFolkmootAgent({ config });
    const count = (text: string) => agent.text.split(text).length - 1;
    const reaches = (text: string, times: number) =>
      waitFor(() => count(text) === times, { describe: `it has said ${text} ${times} times` });
    await reaches(expiry, 1);
    agent.signal('SIGHUP');
    await reaches(expiry, 2);
    await reaches('configuration reloaded', 1);
    expect(await findings(agent.rpcAddress, 'certificate')).toEqual([`warn: on ${expiry}`]);
    expect(await findings(agent.rpcAddress, 'reload')).toEqual([expect.stringMatching(/^ok/)]);

    await writeFile(cert, certificates.server.cert);
    agent.signal('SIGHUP');
    await reaches('configuration reloaded', 2);
    expect(await findings(agent.rpcAddress, 'certificate')).toEqual([]);
    expect(count(expiry)).toBe(2);
  });

  it("is found by the doctor in a program's node, while that port is open", async () => {
    await using node = await createNode({ bind: '127.0.0.1:0' });
    await using rpc = await serveRpc(node, { listen: '127.0.0.1:0' });
    const http = await serveConsulHttp(node, { listen: '127.0.0.1:0', tls: certificates.expired });
    expect(await findings(formatAddress(rpc.address), 'certificate')).toHaveLength(1);
    await http.close();
    expect(await findings(formatAddress(rpc.address), 'certificate')).toEqual([]);
  });
});
