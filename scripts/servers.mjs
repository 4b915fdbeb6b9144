/**
 * Gets the servers of other projects that tests run against. Each is taken from `PATH`, or else from the system's apt
 * archive, or else from conda-forge. Installed packages would start the servers, so they are only unpacked into `.cache`.
 */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { installFromCondaForge } from './conda-forge.mjs';
import { unpack } from './debian-archive.mjs';
import { capture, find, root } from './run.mjs';

/** The servers that `npm test` uses. The others are for `npm run test:long`. */
const quick = new Set(['etcd', 'consul']);

/** `suites` are the releases of Debian to try, in which `undefined` stands for this system's own sources. */
const wanted = [
  { id: 'prometheus', packageName: 'prometheus', versionFlag: '--version' },
  { id: 'promtool', packageName: 'prometheus', versionFlag: '--version' },
  // Later ones, as Debian builds them, do not discover services by Consul.
  {
    id: 'prometheus-with-consul',
    packageName: 'prometheus',
    program: 'prometheus',
    versionFlag: '--version',
    suites: ['bullseye'],
    isOptional: true,
  },
  { id: 'etcd', packageName: 'etcd-server', versionFlag: '--version', condaName: 'etcd' },
  // Debian 11 was the last release with it. Tests go on without it, in CI too.
  {
    id: 'consul',
    packageName: 'consul',
    versionFlag: 'version',
    suites: [undefined, 'bullseye'],
    condaName: 'consul',
    isOptional: true,
  },
  // Once installed, it would resolve names for this machine. Some releases have it in another package.
  {
    id: 'systemd-resolved',
    packageName: 'systemd-resolved',
    versionFlag: '--version',
    isOptional: true,
  },
  ...[
    { id: 'traefik', packageName: 'traefik', versionFlag: 'version' },
    { id: 'kube-apiserver', packageName: 'kubernetes-server', versionFlag: '--version' },
    { id: 'kube-controller-manager', packageName: 'kubernetes-server', versionFlag: '--version' },
    { id: 'kubectl', packageName: 'kubernetes-client', versionFlag: '--help' },
    { id: 'coredns', packageName: 'coredns', versionFlag: '-version' },
    { id: 'docker-compose', packageName: 'docker-compose', versionFlag: 'version' },
  ].map((server) => ({ ...server, suites: [], condaName: server.packageName, isOptional: true })),
];

/** For each program `{ id, status: 'ready' | 'unavailable', binary?, version?, reason?, isOptional? }`. */
export function servers({ isLong }) {
  const needed = wanted.filter(({ id }) => isLong || quick.has(id));
  return needed.map((server) => {
    const { id, packageName, isOptional, program = id } = server;
    // The same package of another release is beside the one of this release.
    const isOther = program !== id;
    const directory = join(root, '.cache', 'peers', isOther ? id : packageName);
    const present = (isOther ? undefined : find(program)) ?? findIn(directory, program);
    const reason = present === undefined ? get(server, directory) : undefined;
    if (reason !== undefined) return { id, status: 'unavailable', reason, isOptional };
    const binary = present ?? findIn(directory, program) ?? program;
    const { ok, stdout, stderr, text } = capture(binary, [server.versionFlag]);
    if (!ok) {
      return { id, status: 'unavailable', reason: `${binary} does not run: ${text}`, isOptional };
    }
    const version = /\d+\.\d+\.\d+/.exec(stdout + stderr)?.[0];
    return { id, status: 'ready', binary, version };
  });
}

function findIn(directory, program) {
  const folders = ['usr/bin', 'bin', 'lib/systemd', 'usr/lib/systemd'];
  return folders.map((folder) => join(directory, folder, program)).find(existsSync);
}

/** Tries the sources in turn. Returns why none had the package, or `undefined`. */
function get({ packageName, suites = [undefined], condaName }, directory) {
  const sources = [
    ...suites.map((suite) => () => unpack({ packageName, suite, directory }).reason),
    ...(condaName === undefined ? [] : [() => installFromCondaForge(condaName, directory)]),
  ];
  const reasons = new Set();
  for (const source of sources) {
    const reason = source();
    if (reason === undefined) return undefined;
    reasons.add(reason);
  }
  return [...reasons].join('; ');
}
