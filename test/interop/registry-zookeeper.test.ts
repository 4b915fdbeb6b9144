/** The registry on a real ZooKeeper: the contract of all backends, and the exchange of entries with other software. */

import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { connectZooKeeper } from 'folkmoot/zookeeper';
import { expect, it, vi } from 'vitest';

import type { Sink } from '../../src/backends/backend.ts';
import { writeAcl } from '../../src/backends/zookeeper/zk-acl.ts';
import { childrenOf, deleteNode, readNode } from '../../src/backends/zookeeper/zk-nodes.ts';
import { ZooKeeperBackend } from '../../src/backends/zookeeper/zookeeper-backend.ts';
import { ZooKeeperShell } from '../checker/subjects/zookeeper-shell.ts';
import { Child } from '../support/processes/child.ts';
import { keptWarnings } from '../support/results/kept-log.ts';
import { startMuteServer } from '../support/network/mute-server.ts';
import { serverProgram } from '../support/machine/peer-records.ts';
import { freePort } from '../support/machine/ports.ts';
import { describeRegistry, resolved } from '../support/contracts/registry-contract.ts';
import type { RegistryFixture } from '../support/contracts/registry-contract.ts';
import { RunningSubcommand } from '../support/commands/running-subcommand.ts';
import { zooKeeperAccess as access, zooKeeperFixture } from '../support/servers/server-fixtures.ts';
import { waitFor } from '../support/results/wait-for.ts';
import { hasZooKeeper, ZooKeeperServer } from '../support/servers/zookeeper-server.ts';

const curator = ['x-discovery', 'recipes', 'framework', 'client'].map((name) => `curator-${name}`);
const jars = [...curator, 'zookeeper', 'guava', 'slf4j-api']
  .concat(['core', 'databind', 'annotations'].map((name) => `jackson-${name}`))
  .map((name) => `/usr/share/java/${name}.jar`);
/** Java compiles the program that uses Curator. */
const hasCurator = [...jars, '/usr/bin/javac'].every((file) => existsSync(file));
const prometheus = serverProgram('prometheus');
const recipeTitle = 'Teams that share ZooKeeper';
let zooKeeper: ZooKeeperServer;

describeRegistry({
  title: `ZooKeeper${hasZooKeeper ? '' : ' (not installed)'}`,
  start: startFixture,
  hasServer: true,
  skip: !hasZooKeeper,
  also: (registries) => {
    it.concurrent(
      'a registry on ZooKeeper is mirrored and compared by the command line',
      async () => {
        const { b } = registries();
        // The tests beside this one load the machine, so the owner has a longer session than the other registries.
        const servers = `127.0.0.1:${zooKeeper.tlsPort}`;
        await using owner = await connectZooKeeper({
          servers,
          ...access,
          name: 'source',
          ttlMs: 10_000,
          logger: false,
        });
        const there = `zookeeper://${servers}?tls=true`;
        const copies = `${there}&path=/copies&curatorPath=/curator-copies`;
        const environment = {
          ZOOKEEPER_USER: access.user,
          ZOOKEEPER_PASSWORD: access.password,
          ZOOKEEPER_CACERT: fileURLToPath(new URL('../support/tls/ca.pem', import.meta.url)),
        };
        const sides = ['-from', there, '-to', copies, '-service', 'copied'];
        const begin = (command: string) => new RunningSubcommand([command, ...sides], environment);
        const log = await owner.register({ service: 'copied', port: 1, tags: ['v2'] });
        // Once another registry sees it, the server has it.
        await b.waitFor('copied');
        expect(await begin('compare').end()).toMatchObject({ exitCode: 1, err: '' });
        const mirror = begin('mirror');
        await waitFor(() => mirror.out.includes('Copies: 1'));
        expect(await begin('compare').end()).toMatchObject({ exitCode: 0, err: '' });
        mirror.interrupt();
        expect(await mirror.end()).toMatchObject({ exitCode: 0, err: '' });
        await log.deregister();
      },
    );

    it.skipIf(!hasCurator).concurrent(
      "a registry on ZooKeeper is in the cache of Apache Curator's service discovery",
      async () => {
        const { a } = registries();
        const log = await a.register({ service: 'plain', address: '10.1.2.3', port: 8_080 });
        const source = fileURLToPath(
          new URL('../support/servers/CuratorCache.java', import.meta.url),
        );
        const server = `127.0.0.1:${zooKeeper.port}`;
        const login = `${access.user}:${access.password}`;
        const quick = ['-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', '-cp', jars.join(':')];
        const args = [...quick, source, server, '/folkmoot/curator', 'plain', 'theirs', login];
        await using java = new Child({ command: '/usr/bin/java', args });
        const last = () => java.lines.findLast((line) => line.startsWith('cache:'));
        const seen = async (text: string) =>
          waitFor(
            () => {
              if (java.hasEnded) throw new Error(java.text());
              return last() === text;
            },
            { describe: `Curator has '${text}'`, deadlineMs: 60_000 },
          );
        await seen('cache: 10.1.2.3:8080');
        const [theirs] = await resolved(a, 'theirs', 1);
        const there = { node: '10.0.0.7', id: 'from java', address: '10.0.0.7', port: 99 };
        expect(theirs).toMatchObject({ ...there, epoch: 0 });
        await log.maintenance(true);
        await seen('cache: ');
        await log.maintenance(false);
        await seen('cache: 10.1.2.3:8080');
        await log.deregister();
        await seen('cache: ');
      },
    );

    it.skipIf('reason' in prometheus).concurrent(
      'a registry on ZooKeeper is found by Prometheus, as by Nerve',
      async () => {
        const { a } = registries();
        const log = await a.register({ service: 'scraped', address: '127.0.0.1', port: 1 });
        const port = await freePort('127.0.0.1');
        const file = join(zooKeeper.folder, 'prometheus.yml');
        const server = `127.0.0.1:${zooKeeper.port}`;
        const found = `{ servers: ['${server}'], paths: [/folkmoot/curator/scraped] }`;
        await writeFile(file, `scrape_configs: [{ job_name: x, nerve_sd_configs: [${found}] }]`);
        const command = 'binary' in prometheus ? prometheus.binary : '';
        const data = `--storage.tsdb.path=${zooKeeper.folder}/prometheus`;
        const args = [`--config.file=${file}`, data, `--web.listen-address=127.0.0.1:${port}`];
        await using child = new Child({ command, args });
        const labels = await waitFor(
          async () => {
            if (child.hasEnded) throw new Error(child.text());
            const answer = await fetch(`http://127.0.0.1:${port}/api/v1/targets`);
            const { data: targets } = (await answer.json()) as Targets;
            return targets.activeTargets[0]?.discoveredLabels;
          },
          { describe: 'Prometheus finds a target', deadlineMs: 60_000 },
        );
        expect(labels).toMatchObject({
          __address__: '127.0.0.1:1',
          __meta_nerve_endpoint_name: 'scraped',
          __meta_nerve_path: '/folkmoot/curator/scraped/a,scraped',
        });
        await log.deregister();
      },
    );

    it('a registry on ZooKeeper skips a service of others that it may not list', async () => {
      await using owner = await connectZooKeeper(below('shared'));
      await owner.register({ service: 'web', port: 80 });
      await using other = await zooKeeper.connect();
      await other.connection.ask('create', (body) => {
        body.text('/shared/curator/billing').text('');
        body.int(1).int(31).text('digest').text('billing:AAAAAAAAAAAAAAAAAAAAAAAAAAA=').int(0);
      });
      for (const more of [{}, { services: ['web', 'billing', '/no/path'] }]) {
        const { warnings, logger } = keptWarnings();
        await using reader = await connectZooKeeper({
          ...below('shared'),
          ...more,
          name: 'reader',
          logger,
        });
        expect(reader.resolve('web')).toHaveLength(1);
        expect(warnings).toMatchObject([{ key: '/shared/curator/billing' }]);
      }
    });

    // This runs alone, because its short session would expire while other tests keep the process and the CPUs busy.
    it('a registry on ZooKeeper repairs both layouts of services that it does not follow', async () => {
      await using owner = await connectZooKeeper({ ...below('blind'), services: ['other'] });
      await using other = await zooKeeper.connect();
      const { connection } = other;
      await owner.register({ service: 'web', id: 'kept', port: 1 });
      const gone = await owner.register({ service: 'web', id: 'gone', port: 2 });
      const [whole, offered] = ['/blind/services/web/o,kept', '/blind/curator/web/o,kept'];
      const right = await readNode(connection, whole);
      await connection.ask('setData', (body) => body.text(whole).text('by hand').int(-1));
      await waitFor(async () => (await readNode(connection, whole))?.data === right?.data);
      await deleteNode(connection, offered);
      // Without this node, a deregistration leaves the other one.
      await deleteNode(connection, '/blind/services/web/o,gone');
      await gone.deregister();
      await waitFor(
        async () => (await childrenOf(connection, '/blind/curator/web')).join() === offered,
      );
      expect(await childrenOf(connection, '/blind/services/web')).toEqual([whole]);
    });

    it('a registry on ZooKeeper starts although the first server is silent', async () => {
      await using mute = await startMuteServer();
      const servers = [mute, zooKeeper].map(({ port }) => `127.0.0.1:${port}`);
      await using registry = await connectZooKeeper({ servers, ttlMs: 60_000, logger: false });
      expect(registry.freeze.isFrozen).toBe(false);
    });

    it.each([
      ['nobody', {}],
      ['mistyped', { user: 'shop', password: 'rihgt' }],
    ])('a registry on ZooKeeper closes new base paths to others: %s', async (root, login) => {
      await using shop = await logIn(root, 'shop', 'right');
      await using stranger = await connectZooKeeper({ ...below(root), ttlMs: 10_000, ...login });
      await shop.register('web', { port: 1 });
      for (const service of ['web', 'Web', 'pay']) {
        await expect(stranger.register(service, { port: 6 })).rejects.toThrow(recipeTitle);
      }
      await shop.register('pay', { port: 2 });
      expect(shop.resolve('web')).toMatchObject([{ port: 1 }]);
    });

    it('a registry on ZooKeeper warns once of base paths that are open, and leaves them open', async () => {
      await using operator = await zooKeeper.connect();
      const readAndCreate = [{ permissions: 5, scheme: 'world', id: 'anyone' }];
      for (const path of ['/open', '/open/services', '/open/curator']) {
        await operator.connection.ask('create', (body) =>
          writeAcl(body.text(path).text(''), readAndCreate).int(0),
        );
      }
      const { warnings, logger } = keptWarnings();
      await using shop = await logIn('open', 'shop', 'one', { logger });
      await shop.register('web', { port: 1 });
      await using other = await connectZooKeeper({ ...below('open'), ttlMs: 10_000, logger });
      await other.register('pay', { port: 2 });
      await resolved(shop, 'pay', 1);
      const reason = expect.stringContaining('/open/services and /open/curator');
      expect(warnings).toMatchObject([{ reason }]);

      // A registry follows anew after each reconnect.
      await using user = await zooKeeper.connect({ user: 'shop', password: 'one' });
      const paths = { services: '/open/services', curator: '/open/curator' };
      const backend = new ZooKeeperBackend(user.client, {
        paths,
        services: [],
        ownAddress: () => '',
      });
      const warn = vi.fn<Sink['warn']>();
      for (const stop of [new AbortController(), new AbortController()]) {
        const sink = { warn, all: () => undefined, current: () => stop.abort() };
        await expect(backend.follow(sink as unknown as Sink, stop.signal)).rejects.toThrow(
          /abort/i,
        );
      }
      expect(warn).toHaveBeenCalledOnce();
    });

    it("a registry on ZooKeeper admits two teams and no stranger after the manual's recipe", async () => {
      await runRecipe('teams', {
        ADMIN_PASSWORD: 'zero',
        SHOP_PASSWORD: 'one',
        BILLING_PASSWORD: 'two',
      });
      for (const login of [{}, { user: 'shop', password: 'mistyped' }]) {
        await using stranger = await connectZooKeeper({
          ...below('teams'),
          ttlMs: 10_000,
          ...login,
        });
        await expect(stranger.register('web', { port: 6 })).rejects.toThrow('noAuth');
      }
      const { warnings, logger } = keptWarnings();
      await using shop = await logIn('teams', 'shop', 'one', { logger });
      expect(warnings).toEqual([]);
      await using billing = await logIn('teams', 'billing', 'two');
      await shop.register('web', { port: 1 });
      await billing.register('invoices', { port: 2 });
      await resolved(shop, 'invoices', 1);
      await expect(billing.register('web', { port: 3 })).rejects.toThrow('noAuth');
      await using other = await zooKeeper.connect();
      const [entry = ''] = await childrenOf(other.connection, '/teams/services/web');
      await expect(deleteNode(other.connection, entry)).rejects.toThrow('noAuth');
      const changed = other.connection.ask('setData', (body) => body.text(entry).text('').int(-1));
      await expect(changed).rejects.toThrow('noAuth');
    });

    it('a registry on ZooKeeper hands a service over to a new password, and ends the access of the one before the last', async () => {
      const register = async (secret: string, more = {}) => {
        await using deployed = await logIn('renewed', 'shop', secret, more);
        return await deployed.register('web', { port: 2 }).then(
          () => true,
          () => false,
        );
      };
      let password = 'one';
      await using running = await logIn('renewed', 'shop', () => password, { ttlMs: 4_000 });
      const web = await running.register('web', { port: 1 });
      expect(await register('two')).toBe(false);
      password = 'two';
      await waitFor(() => register('two'));
      expect(await register('three', { previousPassword: 'two' })).toBe(true);
      expect([await register('three'), await register('one')]).toEqual([true, false]);
      await web.update({ port: 3 });
    });

    it('a registry on ZooKeeper needs only the least permissions, and does not open what an operator has closed', async () => {
      await using operator = await zooKeeper.connect();
      const idOf = (user: string) =>
        `${user}:${createHash('sha1').update(`${user}:secret`).digest('base64')}`;
      const [read, create] = [1, 4];
      const acl = [
        { permissions: read | create, scheme: 'digest', id: idOf('shop') },
        { permissions: read, scheme: 'digest', id: idOf('reader') },
      ];
      const open = [{ permissions: 31, scheme: 'world', id: 'anyone' }];
      for (const path of ['/least', '/least/services', '/least/curator', '/closed']) {
        await operator.connection.ask('create', (body) =>
          writeAcl(body.text(path).text(''), path === '/least' ? open : acl).int(0),
        );
      }
      for (const root of ['least', 'closed']) {
        await using shop = await logIn(root, 'shop', 'secret');
        await using reader = await logIn(root, 'reader', 'secret');
        const web = await shop.register('web', { port: 1 });
        await resolved(reader, 'web', 1);
        await expect(reader.register('other', { port: 2 })).rejects.toThrow('noAuth');
        await web.deregister();
        await resolved(reader, 'web', 0);
      }
    });

    it('a registry on ZooKeeper takes an instance out while a quota refuses its maintenance', async () => {
      await using owner = await logIn('full', 'shop', 'one', { ttlMs: 4_000 });
      await using shell = await ZooKeeperShell.open(zooKeeper.port);
      const isListed = async () => (await shell.list('/full/services/web')).length > 0;
      const web = await owner.register('web', { port: 1 });
      await shell.setQuota('/full');
      await web.maintenance(true);
      expect(await isListed()).toBe(false);
      await shell.deleteQuota('/full');
      await waitFor(isListed);
    });

    it('a registry on ZooKeeper reports a refused request, and uses the next server', async () => {
      const { a } = registries();
      const nobody = connectZooKeeper({ servers: '127.0.0.1:1', connectTimeoutMs: 300 });
      await expect(nobody).rejects.toMatchObject({ code: 'ERR_BACKEND_CONNECTION' });
      await a.register({ service: 'guarded', port: 1 });
      const servers = `127.0.0.1:1,127.0.0.1:${zooKeeper.port}`;
      const options = { servers, user: 'somebody', password: 'else', logger: false } as const;
      const stranger = await connectZooKeeper({ ...options, name: 'a' });
      await resolved(stranger, 'guarded', 1);
      // It may read, but not replace.
      const replaced = stranger.register({ service: 'guarded', port: 1 });
      await expect(replaced).rejects.toMatchObject({ code: 'ERR_BACKEND' });
      await stranger.close();
      await a.registrations.get('guarded')?.deregister();
      const chroot = await connectZooKeeper({ ...options, servers: `${servers}/deep/er` });
      expect(chroot.services.size).toBe(0);
      await chroot.register({ service: 'guarded', port: 1 });
      expect(a.resolve('guarded')).toEqual([]);
      await chroot.close();
    });
  },
});

interface Targets {
  readonly data: {
    readonly activeTargets: readonly { readonly discoveredLabels: Record<string, string> }[];
  };
}

/** The options of a registry without a user, below a path of its own. */
function below(root: string) {
  const paths = { path: `/${root}/services`, curatorPath: `/${root}/curator` };
  return {
    servers: `127.0.0.1:${zooKeeper.port}`,
    ...paths,
    name: 'o',
    ttlMs: 2_000,
    logger: false,
  } as const;
}

function logIn(root: string, user: string, password: string | (() => string), more = {}) {
  const { name: _name, ...options } = below(root);
  return connectZooKeeper({ ...options, ttlMs: 10_000, user, password, ...more });
}

/** Runs the manual's commands with ZooKeeper's own shell, below a path of their own. */
async function runRecipe(root: string, passwords: Record<string, string>): Promise<void> {
  const page = await readFile(new URL('../../docs/reference/BACKENDS.md', import.meta.url), 'utf8');
  const [, recipe = ''] = new RegExp(`# ${recipeTitle}.*?\`{3}sh(.*?)\`{3}`, 's').exec(page) ?? [];
  const script = recipe.replace('2181', `${zooKeeper.port}`).replaceAll('/folkmoot', `/${root}`);
  const env = { ...passwords, PATH: `${process.env['PATH']}:/usr/share/zookeeper/bin` };
  await promisify(execFile)('sh', ['-ec', script], { env, cwd: zooKeeper.folder });
}

async function startFixture(): Promise<RegistryFixture> {
  zooKeeper = await ZooKeeperServer.start();
  return zooKeeperFixture(zooKeeper);
}
