/** How the commands read a server's URL, and the environment variables of that server's own command line tool. */
// @module-tag io

import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { describe, expect, it, onTestFinished } from 'vitest';

import { ServerUrl } from '../../../../src/backends/mirror/server-url.ts';
import type { Variables } from '../../../../src/backends/mirror/server-url.ts';
import { servers } from '../../../../src/backends/mirror/servers.ts';
import { keptWarnings } from '../../../support/results/kept-log.ts';
import { folderUntil } from '../../../support/machine/temporary-folder.ts';

function parse(text: string, environment: Variables): ServerUrl {
  return new ServerUrl(text, servers[text.replace(/[:?].*/s, '')]!, environment);
}

it.each<[string, Variables, string, boolean]>([
  ['consul://', {}, '127.0.0.1:8500', false],
  ['consul://', { CONSUL_HTTP_ADDR: 'https://a/consul/' }, '127.0.0.1:8500', false],
  ['consul://', { CONSUL_HTTP_SSL: 'true' }, '127.0.0.1:8500', false],
  ['consul', {}, '127.0.0.1:8500', false],
  ['consul', { CONSUL_HTTP_ADDR: 'https://a/consul/' }, 'a:443/consul', true],
  ['consul', { CONSUL_HTTP_ADDR: 'unix:///run/consul' }, '127.0.0.1:8500', false],
  ['consul', { CONSUL_HTTP_ADDR: 'a:1', CONSUL_CACERT: 'ca' }, 'a:1', false],
  ['consul://a:1', { CONSUL_HTTP_ADDR: 'a:1', CONSUL_HTTP_SSL: '1' }, 'a:1', true],
  ['consul://b', { CONSUL_HTTP_ADDR: 'a:1', CONSUL_HTTP_SSL: 'true' }, 'b:8500', false],
  ['etcd', { ETCDCTL_ENDPOINTS: 'https://a:1, https://[::1]:2' }, 'a:1,[::1]:2', true],
  ['etcd', { ETCDCTL_ENDPOINTS: 'a:1', ETCDCTL_CACERT: 'ca' }, 'a:1', true],
  ['etcd', { ETCDCTL_ENDPOINTS: 'http://a:1', ETCDCTL_CACERT: 'ca' }, 'a:1', false],
  ['zookeeper://a,b/chroot?ca=file', {}, 'a:2181,b:2181/chroot', true],
])('the server URL %s with %j is read as %s', (text, environment, place, isTls) => {
  const url = parse(text, environment);
  expect([url.hosts.join() + url.path, url.isTls]).toEqual([place, isTls]);
});

const secrets = {
  CONSUL_HTTP_TOKEN: 'secret',
  ETCDCTL_PASSWORD: 'secret',
  ZOOKEEPER_PASSWORD: 'secret',
};

it.each<[string, Variables, 'withheld' | 'encrypted' | 'plain']>([
  ['consul://a', { CONSUL_HTTP_SSL: 'true' }, 'withheld'],
  ['consul://a', { CONSUL_HTTP_ADDR: 'https://b' }, 'withheld'],
  ['consul://a?tls=', { CONSUL_HTTP_SSL: 'true' }, 'withheld'],
  ['consul://a?tls=', {}, 'plain'],
  ['consul://a?tls&dc=b', {}, 'encrypted'],
  ['consul://a?tls=true', { CONSUL_HTTP_SSL: 'overridden' }, 'encrypted'],
  ['consul://a', { CONSUL_HTTP_ADDR: 'https://b', CONSUL_HTTP_SSL: 'false' }, 'withheld'],
  ['consul://a?tls=false', { CONSUL_HTTP_SSL: 'true' }, 'plain'],
  ['consul://a?tls=true', { CONSUL_HTTP_SSL: 'true' }, 'encrypted'],
  ['consul', { CONSUL_HTTP_SSL: 'true' }, 'encrypted'],
  ['consul://a', { CONSUL_CACERT: 'ca' }, 'plain'],
  ['etcd', { ETCDCTL_CACERT: 'ca' }, 'withheld'],
  ['etcd://a', { ETCDCTL_CERT: 'cert' }, 'withheld'],
  ['etcd://a', { ETCDCTL_INSECURE_TRANSPORT: 'false' }, 'withheld'],
  ['etcd://a:1', { ETCDCTL_CACERT: 'ca', ETCDCTL_ENDPOINTS: 'http://b:1' }, 'withheld'],
  ['etcd://a:1', { ETCDCTL_CACERT: 'ca', ETCDCTL_ENDPOINTS: 'http://a:1' }, 'plain'],
  ['zookeeper://a', { ZOOKEEPER_CACERT: 'ca' }, 'withheld'],
  ['zookeeper://a', {}, 'plain'],
  ['consul://a?tls=disable', {}, 'plain'],
  ['etcd://a?tls=none', {}, 'plain'],
  ['consul://a?tls=none', { CONSUL_HTTP_SSL: 'true' }, 'withheld'],
  ['consul', { CONSUL_HTTP_SSL: '"false"' }, 'plain'],
  ['consul', { CONSUL_HTTP_SSL: '"true"' }, 'withheld'],
  ['consul', { CONSUL_HTTP_SSL: '"true"', CONSUL_HTTP_ADDR: 'https://a' }, 'encrypted'],
  ['consul://a', { CONSUL_HTTP_SSL: 'ture', CONSUL_HTTP_ADDR: 'b' }, 'withheld'],
  ['etcd://a', { ETCDCTL_INSECURE_TRANSPORT: 'flase' }, 'withheld'],
  ['etcd://a', { ETCDCTL_INSECURE_TRANSPORT: "'true'" }, 'plain'],
])('for %s with %j, the secret is %s', (text, environment, expected) => {
  const url = parse(text, { ...secrets, ...environment });
  const sent = url.isTls ? 'encrypted' : 'plain';
  expect((url.get('token') ?? url.get('password')) ? sent : 'withheld').toBe(expected);
});

it("the parser of server URLs keeps the variable's user for a password that the URL brings", () => {
  const url = parse('etcd://a?passwordFile=file', { ETCDCTL_CACERT: 'ca', ETCDCTL_USER: 'me' });
  expect(url.get('user')).toBe('me');
});

it.each<[Variables, string[]]>([
  [{ CONSUL_HTTP_TOKEN: 'a', CONSUL_HTTP_TOKEN_FILE: 'b' }, ['prefers the file']],
  [{ CONSUL_NAMESPACE: 'shop', CONSUL_PARTITION: 'default' }, ['$CONSUL_NAMESPACE']],
  [{ CONSUL_HTTP_SSL: 'true', CONSUL_HTTP_TOKEN_FILE: 'b' }, ['Add tls=true']],
  [{ CONSUL_HTTP_SSL: 'true' }, []],
  [{ CONSUL_HTTP_SSL: '"true"' }, ['$CONSUL_HTTP_SSL must be true or false']],
])(
  'the parser of server URLs says where it differs from consul with %j',
  (environment, reasons) => {
    const { warnings, logger } = keptWarnings();
    expect(new ServerUrl('consul://a', servers['consul']!, environment, logger).isTls).toBe(false);
    expect(warnings).toMatchObject(
      reasons.map((text) => ({ reason: expect.stringContaining(text) })),
    );
  },
);

it('the parser of server URLs gives another cluster the token, but no login, and verifies its certificate', async () => {
  const environment = {
    CONSUL_HTTP_ADDR: 'a:1',
    CONSUL_HTTP_AUTH: 'user:secret',
    CONSUL_HTTP_SSL_VERIFY: 'false',
    CONSUL_HTTP_TOKEN: 'token',
  };
  const settingsOf = async (host: string) => {
    const url = parse(`consul://${host}?tls=true`, environment);
    return [url.get('token'), url.get('basicAuth'), await (await url.tls())?.()];
  };
  expect(await settingsOf('a:1')).toEqual(['token', 'user:secret', { skipVerify: true }]);
  expect(await settingsOf('b:1')).toEqual(['token', undefined, { skipVerify: false }]);
});

it('the parser of server URLs only warns of an unreadable token file or client key in a variable', async () => {
  const { warnings, logger } = keptWarnings();
  const environment = {
    CONSUL_HTTP_TOKEN_FILE: '/nowhere',
    CONSUL_CLIENT_CERT: import.meta.filename,
    CONSUL_CLIENT_KEY: '/nowhere',
  };
  const url = new ServerUrl('consul://a?tls=true', servers['consul']!, environment, logger);
  expect(await url.file('tokenFile')).toBeUndefined();
  expect(await (await url.tls())?.()).toEqual({ skipVerify: false });
  expect(warnings).toHaveLength(2);
  await expect(parse('consul://?tokenFile=/nowhere', {}).file('tokenFile')).rejects.toThrow(
    'cannot be read',
  );
});

it('the parser of server URLs only warns of an empty token file in a variable', async () => {
  const { warnings, logger } = keptWarnings();
  const environment = { CONSUL_HTTP_TOKEN_FILE: '/dev/null' };
  const url = new ServerUrl('consul://', servers['consul']!, environment, logger);
  expect(await url.file('tokenFile')).toBeUndefined();
  expect(warnings).toHaveLength(1);
});

const on = ['true', 'True', 'TRUE', 't', '1', 'yes', 'Y', 'on', 'true\r'];
const off = ['false', 'False', 'FALSE', 'f', '0', 'no', 'N', 'off', ' false'];

const isTls = async (text: string, variables: Variables = {}) => parse(text, variables).isTls;
const verifies = async (text: string, variables: Variables = {}) =>
  (await (await parse(text, variables).tls())?.())?.skipVerify === false;

describe.each<[string, (value: string) => Promise<boolean>]>([
  ['tls', (value) => isTls(`consul://a?tls=${value}`)],
  ['skipVerify', async (value) => !(await verifies(`etcd://a?tls=1&skipVerify=${value}`))],
  ['CONSUL_HTTP_SSL', (value) => isTls('consul', { CONSUL_HTTP_SSL: value })],
  [
    'CONSUL_HTTP_SSL_VERIFY',
    (value) => verifies('consul://?tls=1', { CONSUL_HTTP_SSL_VERIFY: value }),
  ],
  [
    'ETCDCTL_INSECURE_TRANSPORT',
    async (value) =>
      !(await isTls('etcd', { ETCDCTL_ENDPOINTS: 'a:1', ETCDCTL_INSECURE_TRANSPORT: value })),
  ],
  [
    'ETCDCTL_INSECURE_SKIP_TLS_VERIFY',
    async (value) =>
      !(await verifies('etcd://?tls=1', { ETCDCTL_INSECURE_SKIP_TLS_VERIFY: value })),
  ],
])('the boolean %s', (_, read) => {
  it('means the same in every spelling', async () => {
    expect(await Promise.all(on.map(read))).toEqual(on.map(() => true));
    expect(await Promise.all(off.map(read))).toEqual(off.map(() => false));
  });
});

it.each(['tls', 'skipVerify'])('refuses a misspelt value of %s in the URL', async (name) => {
  await expect(verifies(`consul?${name}=ture`, { CONSUL_HTTP_SSL: '1' })).rejects.toMatchObject({
    code: 'ERR_OPTION',
    message: `'${name}=ture' is not valid: give true or false.`,
  });
});

it('verifies certificates if the variable for that is no boolean', async () => {
  expect(await verifies('consul?tls', { CONSUL_HTTP_SSL_VERIFY: 'ture' })).toBe(true);
  expect(await verifies('etcd?tls', { ETCDCTL_INSECURE_SKIP_TLS_VERIFY: 'flase' })).toBe(true);
});

it("withholds the URL's own token if its TLS depends on a variable that is no boolean", () => {
  const url = parse('consul?tokenFile=file', { ...secrets, CONSUL_HTTP_SSL: 'ture' });
  expect([url.get('tokenFile'), url.get('token')]).toEqual([undefined, undefined]);
});

it('the parser of server URLs reads renewed files, and prefers a parameter to a variable', async () => {
  const folder = folderUntil(onTestFinished);
  const file = join(folder, 'secret');
  await writeFile(file, '\uFEFFold', 'utf16le');
  const url = parse(`consul://?tls=true&tokenFile=${file}`, {
    CONSUL_HTTP_TOKEN_FILE: '/nowhere',
    CONSUL_CAPATH: folder,
  });
  const [token, tls] = [await url.file('tokenFile'), await url.tls()];
  expect(await token?.()).toBe('old');
  await writeFile(file, 'new');
  expect([await token?.(), await tls?.()]).toEqual(['new', { ca: 'new', skipVerify: false }]);
});
