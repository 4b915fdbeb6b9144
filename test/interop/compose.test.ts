/** packaging/compose as Docker Compose reads it. No container engine is needed: the commands run as processes. */
// @module-tag long

import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { describe, expect, it, onTestFinished } from 'vitest';

import { Container, entryPointOf } from '../support/kubernetes/container.ts';
import { createNetwork } from '../support/machine/namespaces.ts';
import { serverProgram } from '../support/machine/peer-records.ts';
import { hasNamespaces } from '../support/machine/peers.ts';
import { folderUntil } from '../support/machine/temporary-folder.ts';
import { waitFor } from '../support/results/wait-for.ts';

interface Service {
  readonly build: { readonly context: string; readonly dockerfile: string };
  readonly entrypoint: readonly string[] | null;
  readonly command: readonly string[] | null;
  readonly environment: Record<string, string>;
  readonly networks: { readonly default: { readonly aliases: readonly string[] } };
  readonly volumes: readonly { type: string; source: string; target: string }[];
  readonly healthcheck: { readonly test: readonly string[] };
}

const compose = serverProgram('docker-compose');
const file = fileURLToPath(new URL('../../packaging/compose/compose.yaml', import.meta.url));
const key = randomBytes(32).toString('base64');
const secrets = { FOLKMOOT_ENCRYPT_KEY: key, FOLKMOOT_TOKEN: 'token' };

function servicesWith(env: Record<string, string>): Record<'agent' | 'log', Service> {
  const binary = 'binary' in compose ? compose.binary : '';
  const args = ['--file', file, 'config', '--format=json'];
  return JSON.parse(execFileSync(binary, args, { env, encoding: 'utf8', stdio: 'pipe' })).services;
}

it('the Compose file requires no variable within a default, which Compose 2 would always demand', () => {
  expect(readFileSync(file, 'utf8')).not.toMatch(/\$\{[^}]*\$\{\w+:?\?/);
});

describe.skipIf('reason' in compose)('the Compose file, with docker-compose', () => {
  it('is valid, and names files that are there', () => {
    const paths = Object.values(servicesWith(secrets)).flatMap(({ build, volumes }) => [
      join(build.context, build.dockerfile),
      ...volumes.filter(({ type }) => type === 'bind').map(({ source }) => source),
    ]);
    expect(paths.map(existsSync)).toEqual([true, true, true, true]);
  });

  it('says how to make the key that it lacks', () => {
    const { agent, log } = servicesWith({ FOLKMOOT_TOKEN: 'token' });
    const run =
      ({ environment }: Service, ...args: string[]) =>
      () =>
        execFileSync(process.execPath, args, {
          env: { ...environment, SEEDS: '127.0.0.1:1' },
          cwd: agent.build.context,
          stdio: 'pipe',
          timeout: 60_000,
        });
    expect(run(agent, 'dist/agent/main.js', 'agent', '-bind=127.0.0.1:0')).toThrow(
      /FOLKMOOT_ENCRYPT_KEY.*folkmoot keygen/,
    );
    expect(run(log, 'examples/replicated-log.mjs')).toThrow(/encryptKey is not valid/);
  });

  it('takes the key from an older .env file too', () => {
    const services = servicesWith({ FOLKMOOT_KEY: key, FOLKMOOT_TOKEN: 'token' });
    expect(services).toEqual(servicesWith(secrets));
    expect(services.log.environment).toMatchObject({ FOLKMOOT_ENCRYPT_KEY: key });
  });

  it.skipIf(!hasNamespaces)('has commands that make one healthy cluster', async () => {
    const { agent, log } = servicesWith(secrets);
    const services = [agent, log];
    await using network = await createNetwork(services.length);
    const folder = folderUntil(onTestFinished);
    // The hosts file stands in for Docker's DNS.
    const hosts = network.hosts.map(
      ({ ip }, index) => `${ip} ${services[index]?.networks.default.aliases.join(' ')}\n`,
    );
    const [agentContainer, logContainer] = services.map(
      ({ entrypoint, command, environment, volumes }, index) =>
        new Container({
          folder: join(folder, String(index)),
          host: network.hosts[index]!,
          hostName: `container-${index}`,
          userId: 1_000,
          command: [...(entrypoint ?? entryPointOf('folkmoot:')), ...(command ?? [])],
          env: environment,
          files: { '/etc/hosts': hosts.join(''), '/etc/host.conf': 'multi on\n' },
          volumes: volumes.filter(({ type }) => type === 'volume').map(({ target }) => target),
        }),
    ) as [Container, Container];
    await using _agent = agentContainer.start();
    await using _log = logContainer.start();
    await waitFor(async () => {
      await agentContainer.exec(...agent.healthcheck.test.slice(1));
      await logContainer.exec(...log.healthcheck.test.slice(1));
      return (await agentContainer.exec('folkmoot', 'resolve', 'log')).includes('198.18.7.2:8080');
    });
  });
});
