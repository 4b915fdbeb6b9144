/**
 * Gets the servers of other projects that tests run against. Debian's packages would start them on this machine when
 * installed, so they are only unpacked, into `.cache/peers`. What Debian lacks comes from conda-forge.
 */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { installFromCondaForge } from './conda-forge.mjs';
import { debianArchive, noArchive, unpack } from './debian-archive.mjs';
import { capture, find, root } from './run.mjs';

/** The servers that `npm test` uses. The others are for `npm run test:long`. */
const quick = new Set(['etcd', 'consul']);

const wanted = [
  { id: 'prometheus', packageName: 'prometheus', versionFlag: '--version' },
  { id: 'promtool', packageName: 'prometheus', versionFlag: '--version' },
  // Later ones, as Debian builds them, do not discover services by Consul.
  {
    id: 'prometheus-with-consul',
    packageName: 'prometheus',
    program: 'prometheus',
    versionFlag: '--version',
    suite: 'bullseye',
    isOptional: true,
  },
  { id: 'etcd', packageName: 'etcd-server', versionFlag: '--version' },
  // Debian 11 was the last release with it. Tests go on without it, in CI too.
  {
    id: 'consul',
    packageName: 'consul',
    versionFlag: 'version',
    suite: 'bullseye',
    isOptional: true,
  },
  // Once installed, it would resolve names for this machine. Some releases have it in another package.
  {
    id: 'systemd-resolved',
    packageName: 'systemd-resolved',
    versionFlag: '--version',
    folder: 'lib/systemd',
    isOptional: true,
  },
  ...[
    { id: 'traefik', packageName: 'traefik', versionFlag: 'version' },
    { id: 'kube-apiserver', packageName: 'kubernetes-server', versionFlag: '--version' },
    { id: 'kube-controller-manager', packageName: 'kubernetes-server', versionFlag: '--version' },
    { id: 'kubectl', packageName: 'kubernetes-client', versionFlag: '--help' },
    { id: 'coredns', packageName: 'coredns', versionFlag: '-version' },
    { id: 'docker-compose', packageName: 'docker-compose', versionFlag: 'version' },
  ].map((server) => ({ ...server, isFromCondaForge: true, folder: 'bin', isOptional: true })),
];

/** For each program `{ id, status: 'ready' | 'unavailable', binary?, version?, reason?, isOptional? }`. */
export function servers({ isLong }) {
  const needed = wanted.filter(({ id }) => isLong || quick.has(id));
  return needed.map((server) => {
    const { id, packageName, isOptional, folder = 'usr/bin', program = id } = server;
    // The same package of another release is beside the one of this release.
    const isOther = program !== id;
    const directory = join(root, '.cache', 'peers', isOther ? id : packageName);
    const unpacked = join(directory, folder, program);
    const installed = isOther ? undefined : find(program);
    if (installed === undefined && !existsSync(unpacked)) {
      const reason = get(server, directory);
      if (reason !== undefined) return { id, status: 'unavailable', reason, isOptional };
    }
    const binary = installed ?? unpacked;
    const { ok, stdout, stderr, text } = capture(binary, [server.versionFlag]);
    if (!ok) {
      return { id, status: 'unavailable', reason: `${binary} does not run: ${text}`, isOptional };
    }
    const version = /\d+\.\d+\.\d+/.exec(stdout + stderr)?.[0];
    return { id, status: 'ready', binary, version };
  });
}

/** Why it could not be had, or `undefined`. */
function get({ packageName, suite, isFromCondaForge }, directory) {
  if (isFromCondaForge) return installFromCondaForge(packageName, directory);
  const archive = debianArchive();
  if (archive === undefined) return noArchive;
  const { reason } = unpack({ packageName, suite: suite ?? archive.codename, archive, directory });
  return reason;
}
