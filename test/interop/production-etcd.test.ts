/** The registry on an etcd with a quota, narrow roles, client certificates and passwords that change. */
// @module-tag long

import { fileURLToPath } from 'node:url';

import { connectEtcd } from 'folkmoot/etcd';
import type { EtcdOptions, Renewable } from 'folkmoot/etcd';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { rangeOf } from '../../src/backends/etcd/etcd-keys.ts';
import { certificates } from '../support/tls/certificates.ts';
import { etcdPeer, EtcdServer } from '../support/servers/etcd-server.ts';
import { everySecond, startHttpGate } from '../support/network/http-gate.ts';
import { startMuteServer } from '../support/network/mute-server.ts';
import { resolved } from '../support/contracts/registry-contract.ts';
import { RunningSubcommand } from '../support/commands/running-subcommand.ts';
import { etcdAccess } from '../support/servers/server-fixtures.ts';
import { waitFor } from '../support/results/wait-for.ts';

const prefixes = ['folkmoot/services/', 'folkmoot/grpc/'];
const urlOf = ({ port }: { readonly port: number }) => `https://127.0.0.1:${port}`;
const tlsFile = (name: string) =>
  fileURLToPath(new URL(`../support/tls/${name}.pem`, import.meta.url));
let etcd: EtcdServer;

describe.skipIf(etcdPeer?.status !== 'ready')('a registry on etcd', () => {
  beforeAll(async () => {
    etcd = await EtcdServer.start();
  }, 60_000);
  afterAll(() => etcd[Symbol.asyncDispose]());

  it('starts although the first server is silent, and the second limits the rate', async () => {
    await using mute = await startMuteServer();
    await using gate = await startHttpGate(etcd.port, { isTls: true });
    gate.refuse = everySecond();
    await using registry = await connect({ url: [urlOf(mute), gate.url], ttlMs: 60_000 });
    await registry.register('limited', { port: 1 });
    await waitFor(async () => (await endpointsOf('limited')).length === 1);
    expect(await registry.stats()).toMatchObject({ freezes: 0 });
  });

  it('repeats a watch that meets a rate limit, without reading everything again', async () => {
    await using gate = await startHttpGate(etcd.port, { isTls: true });
    let watches = 0;
    gate.refuse = (path) => (path === '/v3/watch' && (watches += 1) <= 6 ? 429 : undefined);
    await (await connect({ url: gate.url, ttlMs: 60_000 })).close();
    // One read tests the connection, and each layout takes another.
    expect(gate.answered.filter((path) => path === '/v3/kv/range')).toHaveLength(3);
  });

  it('needs only the least permissions, and follows a new password and a new user', async () => {
    let login = await addUser('first', 'web');
    await using reader = await connect(await addUser('reader'));
    await using owner = await connect({
      user: () => login.user,
      password: () => login.password,
      ttlMs: 3_000,
    });
    const web = await owner.register('web', { port: 1 });
    login = { ...login, password: 'new' };
    await administer('user/changepw', { name: 'first', password: 'new' });
    await web.update({ tags: ['new'] });
    await waitFor(() => reader.resolve('web', { tag: 'new' }).length === 1);
    login = await addUser('second', 'web');
    await administer('user/revoke', { name: 'first', role: 'first' });
    await waitFor(() => web.update({ tags: ['newer'] }).then(() => true));
    await waitFor(() => reader.resolve('web', { tag: 'newer' }).length === 1);
  });

  it('lets its lease expire if it may neither update nor delete a critical instance', async () => {
    await using owner = await connect({ ...(await addUser('barred', 'sick')), ttlMs: 2_000 });
    const sick = await owner.register('sick', { port: 1, checks });
    await waitFor(async () => (await endpointsOf('sick')).length === 1);
    await administer('role/revoke', { role: 'barred', ...rangeOf('folkmoot/services/sick/') });
    await sick.report('up', 'critical');
    await waitFor(async () => (await endpointsOf('sick')).length === 0);
    await permit('barred', 'WRITE', 'sick/');
    await sick.report('up', 'passing');
    await waitFor(async () => (await endpointsOf('sick')).length === 1);
  });

  it('takes unhealthy instances out of a full etcd, and returns when there is room', async () => {
    await using full = await EtcdServer.start();
    const options = { url: urlOf(full), ttlMs: 6_000 };
    await using owner = await connect(options);
    const resting = await owner.register('web', { id: 'resting', port: 1 });
    const sick = await owner.register('web', { id: 'sick', port: 2, checks });
    await owner.register('web', { id: 'well', port: 3 });
    const restart = async (quotaBytes: number) => {
      await full.kill();
      await waitFor(() => owner.freeze.isFrozen);
      await full.start({ keepData: true, flags: { 'quota-backend-bytes': `${quotaBytes}` } });
      await waitFor(() => !owner.freeze.isFrozen);
    };
    await restart(1);
    await using reader = await connect(options);
    await resting.maintenance(true);
    await sick.report('up', 'critical');
    expect(await resolved(reader, 'web', 1, { healthy: false })).toMatchObject([{ id: 'well' }]);
    await sick.report('up', 'passing');
    await restart(100_000_000);
    await full.disarm();
    await resolved(reader, 'web', 3, { healthy: false });
    expect(
      reader
        .resolve('web')
        .map(({ id }) => id)
        .sort(),
    ).toEqual(['sick', 'well']);
  });

  it('uses a renewed client certificate, as the commands do, and explains a refused CN', async () => {
    await using strict = await EtcdServer.start();
    const { ca, client } = certificates;
    let tls: object = { ca };
    await strict.ask('auth/disable', {});
    await using owner = await connectEtcd({
      url: urlOf(strict),
      tls: () => tls,
      ttlMs: 3_000,
      logger: false,
    });
    await owner.register('web', { port: 1 });
    await strict.kill();
    await strict.start({
      hasUsers: false,
      flags: { 'trusted-ca-file': tlsFile('ca'), 'client-cert-auth': 'true' },
    });
    await waitFor(() => owner.freeze.isFrozen && owner.freeze.isRefused === true);
    tls = { ca, ...client };
    await waitFor(async () => Object.keys(await strict.read('folkmoot/')).length === 2);
    const compared = new RunningSubcommand(['compare', '-from=etcd', '-to=etcd?ttlMs=9000'], {
      ETCDCTL_ENDPOINTS: urlOf(strict),
      ETCDCTL_CACERT: tlsFile('ca'),
      ETCDCTL_CERT: tlsFile('client'),
      ETCDCTL_KEY: tlsFile('client-key'),
    });
    expect(await compared.end()).toMatchObject({ exitCode: 0, err: '' });
    await owner.close();
    await strict.addUsers();
    await expect(connect({ url: urlOf(strict), tls })).rejects.toThrow('without a CN');
  });
});

const checks = [{ name: 'up', ttlMs: 600_000, initialStatus: 'passing' }] as const;

function connect(more: Renewable<EtcdOptions>) {
  return connectEtcd({ url: urlOf(etcd), ...etcdAccess, logger: false, ...more });
}

async function endpointsOf(service: string): Promise<readonly unknown[]> {
  await etcd.logIn();
  return Object.values(await etcd.read(`folkmoot/grpc/${service}/`));
}

/** Adds a user with the permissions that the manual names: for reading, and for registering `service`. */
async function addUser(name: string, service?: string) {
  await administer('user/add', { name, password: name });
  await administer('role/add', { name });
  await administer('user/grant', { user: name, role: name });
  await permit(name, 'READ', '');
  if (service !== undefined) await permit(name, 'WRITE', `${service}/`);
  return { user: name, password: name };
}

async function permit(name: string, permType: string, below: string): Promise<void> {
  for (const prefix of prefixes) {
    await administer('role/grant', { name, perm: { permType, ...rangeOf(prefix + below) } });
  }
}

async function administer(method: string, body: object): Promise<void> {
  await etcd.logIn();
  expect(await etcd.ask(`auth/${method}`, body)).toMatchObject({ status: 200 });
}
