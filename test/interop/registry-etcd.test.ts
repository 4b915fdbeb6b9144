/** The registry on a real etcd: the contract of all backends, and the exchange of entries with other software. */

import { cp, rename, rm } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { isDeepStrictEqual } from 'node:util';

import { connectEtcd } from 'folkmoot/etcd';
import type { EtcdOptions } from 'folkmoot/etcd';
import type { Registry } from 'folkmoot/registry';
import { expect, it } from 'vitest';

import { etcdLogin, etcdPeer, EtcdServer } from '../support/servers/etcd-server.ts';
import { keptWarnings } from '../support/results/kept-log.ts';
import { describeRegistry, resolved } from '../support/contracts/registry-contract.ts';
import type { RegistryFixture } from '../support/contracts/registry-contract.ts';
import { RunningSubcommand } from '../support/commands/running-subcommand.ts';
import { etcdAccess as access, etcdFixture } from '../support/servers/server-fixtures.ts';
import { waitFor } from '../support/results/wait-for.ts';

const { status, version, reason } = etcdPeer ?? {};
let etcd: EtcdServer;

describeRegistry({
  title: `etcd (${version ?? reason ?? 'not set up'})`,
  start: startFixture,
  hasServer: true,
  skip: status !== 'ready',
  also: (registries) => {
    it('a registry on etcd is found by clients of gRPC while it takes requests', async () => {
      const { a } = registries();
      const checks = [{ name: 'ready', ttlMs: 600_000 }];
      const log = await a.register({ service: 'plain', address: '::1', port: 8_080, checks });
      const prefix = 'folkmoot/grpc/plain/';
      expect(await etcd.read(prefix)).toEqual({});
      await log.report('ready', 'passing', 'all is fine');
      await waitFor(async () => Object.keys(await etcd.read(prefix)).length === 1);
      expect(await etcd.read(prefix)).toEqual({
        'folkmoot/grpc/plain/a/plain': { Op: 0, Addr: '[::1]:8080', Metadata: 'folkmoot' },
      });
      expect(await etcd.read('folkmoot/services/plain/')).toMatchObject({
        'folkmoot/services/plain/a/plain': {
          service: 'plain',
          node: 'a',
          port: 8_080,
          checks: [{ name: 'ready', status: 'passing', output: 'all is fine' }],
        },
      });
      await log.maintenance(true);
      await waitFor(async () => Object.keys(await etcd.read(prefix)).length === 0);
      await log.deregister();
      expect(await etcd.read('folkmoot/services/plain/')).toEqual({});
    });

    it("a registry on etcd reads what others have registered, in gRPC's layout and in Folkmoot's", async () => {
      const { a } = registries();
      const theirs = { Op: 0, Addr: '10.0.0.7:99', Metadata: { version: 3 } };
      await etcd.put('folkmoot/grpc/Old_Service/10.0.0.7:99', theirs);
      const [seen] = await resolved(a, 'Old_Service', 1);
      const there = { node: '10.0.0.7', address: '10.0.0.7', port: 99, epoch: 0 };
      expect(seen).toMatchObject({ ...there, id: '10.0.0.7:99', meta: { version: '3' } });
      await etcd.delete('folkmoot/grpc/Old_Service/10.0.0.7:99');
      await resolved(a, 'Old_Service', 0, { healthy: false });
      const least = { service: 'least', address: 'db.example', port: 5_432 };
      await etcd.put('folkmoot/services/least/1', least);
      expect(await resolved(a, 'least', 1)).toMatchObject([{ ...least, weight: 1, epoch: 0 }]);
      await etcd.put('folkmoot/services/least/1', 'no service');
      await resolved(a, 'least', 0, { healthy: false });
      await etcd.delete('folkmoot/services/least/1');
    });

    it('a registry on etcd registers again what somebody else has deleted', async () => {
      const { a, b } = registries();
      const log = await a.register({ service: 'tough', port: 1 });
      const [before] = await resolved(b, 'tough', 1);
      await etcd.delete('folkmoot/services/tough/a/tough');
      const tough = await b.waitFor('tough', { signal: AbortSignal.timeout(10_000) });
      expect(tough).toMatchObject([{ epoch: before.epoch }]);
      await log.deregister();
    });

    it('a registry on etcd follows each of many listed services and no other, and skips keys that are not services', async () => {
      const services = Array.from({ length: 20 }, (_, index) => `listed-${index}`);
      const { warnings, logger } = keptWarnings();
      await using reader = await connect({ services, logger });
      const least = { address: '10.0.0.1', port: 1 };
      await etcd.put('folkmoot/services/listed-1/junk', 'no service');
      const all = ['listed-1x', ...services];
      await etcd.putAll(
        all.map((service) => [`folkmoot/services/${service}/x`, { service, ...least }]),
      );
      await waitFor(() => services.every((name) => reader.services.has(name)));
      expect(reader.services.size).toBe(20);
      expect(warnings).toMatchObject([{ key: 'folkmoot/services/listed-1/junk' }]);
      await etcd.deleteAll('folkmoot/services/listed-');
    });

    it('a registry on etcd repairs both layouts of services that it does not follow', async () => {
      await using owner = await connect({ name: 'blind', services: ['other'], ttlMs: 2_000 });
      await owner.register({ service: 'unseen', id: 'changed', port: 1 });
      await owner.register({ service: 'unseen', id: 'deleted', port: 2 });
      const read = async () => ({
        ...(await etcd.read('folkmoot/services/unseen/')),
        ...(await etcd.read('folkmoot/grpc/unseen/')),
      });
      const right = await read();
      expect(Object.keys(right)).toHaveLength(4);
      await etcd.put('folkmoot/services/unseen/blind/changed', 'by hand');
      await etcd.delete('folkmoot/grpc/unseen/blind/deleted');
      await waitFor(async () => isDeepStrictEqual(await read(), right));
    });

    it('a registry on etcd loses nothing while etcd is paused for longer than the leases', async () => {
      const { a, b } = registries();
      await using _paused = await a.register({ service: 'paused', port: 1 });
      await using reader = await connect({ ttlMs: 6_000 });
      const counts = new Set<number>();
      reader.watch('paused').subscribe(({ instances }) => counts.add(instances.length));
      etcd.child?.signal('SIGSTOP');
      await waitFor(() => reader.freeze.isFrozen);
      etcd.child?.signal('SIGCONT');
      await waitFor(() => [a, b, reader].every(({ freeze }) => !freeze.isFrozen));
      // etcd looks for leases that have run out only twice a second: this is what it does then.
      const { json } = await etcd.ask('kv/range', {
        key: btoa('folkmoot/services/paused/a/paused'),
      });
      await etcd.ask('lease/revoke', { ID: json.kvs?.[0]?.lease });
      await waitFor(
        async () => Object.keys(await etcd.read('folkmoot/services/paused/')).length === 1,
      );
      await waitFor(() => reader.resolve('paused')[0]?.isStale === false);
      expect([...counts]).toEqual([1]);
    });

    it('a registry on etcd repairs the outdated entries that a restored backup of etcd brings back', async () => {
      const { a, b } = registries();
      // The lease in the backup has to be the present one.
      await using owner = await connect({ ttlMs: 6_000 });
      const gone = await owner.register({ service: 'restored', id: 'gone', port: 1 });
      const moved = await owner.register({ service: 'restored', id: 'moved', port: 2 });
      const backup = `${etcd.dataFolder}-backup`;
      etcd.child?.signal('SIGSTOP');
      await cp(etcd.dataFolder, backup, { recursive: true });
      etcd.child?.signal('SIGCONT');
      await gone.deregister();
      await moved.update({ port: 3 });
      await etcd.kill();
      await rm(etcd.dataFolder, { recursive: true });
      await rename(backup, etcd.dataFolder);
      await etcd.start({ keepData: true });
      await waitFor(async () => {
        expect(Object.values(await etcd.read('folkmoot/services/restored/'))).toMatchObject([
          { port: 3 },
        ]);
        expect(Object.keys(await etcd.read('folkmoot/grpc/restored/'))).toHaveLength(1);
        return [a, b].every(({ freeze }) => !freeze.isFrozen);
      });
    });

    it('a registry on etcd reads more services than fit into one answer', async () => {
      const { a } = registries();
      const names = Array.from({ length: 501 }, (_, index) => `many-${index}`);
      const least = { address: '10.0.0.1', port: 1 };
      await etcd.putAll(
        names.map((service) => [`folkmoot/services/${service}/x`, { service, ...least }]),
      );
      const url = ['https://127.0.0.1:1', `https://127.0.0.1:${etcd.port}`];
      const second = await connectEtcd({ url, ...access, name: 'second', logger: false });
      expect(names.filter((name) => !second.services.has(name))).toEqual([]);
      await waitFor(() => names.every((name) => a.services.has(name)));
      await second.close();
      await etcd.deleteAll('folkmoot/services/many-');
      await waitFor(() => !names.some((name) => a.services.has(name)));
    });

    it('a registry on etcd is mirrored and compared by the command line', async () => {
      const { a, b } = registries();
      const there = `etcd://127.0.0.1:${etcd.port}?tls=true`;
      const copies = `${there}&prefix=folkmoot/copies/&grpcPrefix=folkmoot/grpc-copies/`;
      const environment = {
        ETCDCTL_USER: `${etcdLogin.user}:${etcdLogin.password}`,
        ETCDCTL_CACERT: fileURLToPath(new URL('../support/tls/ca.pem', import.meta.url)),
      };
      const begin = (command: string) =>
        new RunningSubcommand([command, '-from', there, '-to', copies], environment);
      const checks = [{ name: 'ready', ttlMs: 600_000, initialStatus: 'passing' }] as const;
      const log = await a.register({ service: 'copied', port: 1, tags: ['v2'], checks });
      // Once another registry sees it, the server has it.
      await b.waitFor('copied');
      const missing = await begin('compare').end();
      expect(missing).toMatchObject({
        exitCode: 1,
        err: '',
        out: expect.stringContaining('only in etcd'),
      });
      const mirror = begin('mirror');
      await waitFor(() => mirror.out.includes('Copies: 1'));
      const same = await begin('compare').end();
      expect(same, same.out + mirror.out + mirror.err).toMatchObject({ exitCode: 0, err: '' });
      // The owner logs the status of a check, so the mirror says nothing about it.
      await using reader = await connect({ prefix: 'folkmoot/copies/', services: ['copied'] });
      await log.report('ready', 'critical');
      await waitFor(() => reader.resolve('copied', { healthy: false })[0]?.status === 'critical');
      mirror.interrupt();
      expect(await mirror.end()).toMatchObject({ exitCode: 0, err: '' });
      expect(await etcd.read('folkmoot/copies/')).toEqual({});
      await etcd.put('folkmoot/copies/copied/junk', 'no service');
      const { err } = await begin('compare').end();
      expect(err).toContain('cannot be read, and is skipped: folkmoot/copies/copied/junk: ');
      await etcd.delete('folkmoot/copies/copied/junk');
      await log.deregister();
    });

    it('a registry on etcd reports a refused request', async () => {
      const url = `https://127.0.0.1:${etcd.port}`;
      for (const wrong of [{ password: 'wrong' }, { prefix: 'elsewhere/' }]) {
        const refused = connectEtcd({ url, ...access, ...wrong, logger: false });
        await expect(refused).rejects.toMatchObject({ code: 'ERR_BACKEND' });
      }
      const nobody = connectEtcd({ url: 'http://127.0.0.1:1', connectTimeoutMs: 300 });
      await expect(nobody).rejects.toMatchObject({ code: 'ERR_BACKEND_CONNECTION' });
    });
  },
});

function connect(more: EtcdOptions): Promise<Registry> {
  return connectEtcd({ url: `https://127.0.0.1:${etcd.port}`, ...access, logger: false, ...more });
}

async function startFixture(): Promise<RegistryFixture> {
  etcd = await EtcdServer.start();
  return etcdFixture(etcd);
}
