/**
 * Gets the agents that the interop tests run against: Go's by package name through apt, `serf` as this
 * Debian has it, and once more from a later Debian's pool if that one is newer; and our own released versions.
 */

import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { debianArchive, unpack } from './debian-archive.mjs';
import { releasedPeers } from './released.mjs';
import { capture, captureAsRoot, find, root, rootPrefix } from './run.mjs';
import { servers } from './servers.mjs';

const cache = join(root, '.cache');

/** Tried in this order; the first one with a newer upstream version is taken. */
const laterSuites = ['trixie', 'forky', 'sid'];

/** What tests need of the system: a program, and the package it comes in. */
const systemPrograms = [
  { program: 'serf', packageName: 'serf' },
  { program: 'ip', packageName: 'iproute2' },
];

/** Shells whose completion is tried where they are. Without them the tests of the others run all the same. */
const shells = [
  { program: 'zsh', packageName: 'zsh' },
  { program: 'fish', packageName: 'fish' },
];

/** A browser for the tests of the page for people, which are skipped without it. */
const browsers = [{ program: 'chromium', packageName: 'chromium' }];

/**
 * Programs that ask our DNS. Some of their packages start a service when they are installed, which is no business of
 * tests on somebody's own machine: there they are tried if they are installed.
 */
const dnsClients = [
  { program: 'dig', packageName: 'bind9-dnsutils' },
  { program: 'haproxy', packageName: 'haproxy' },
  { program: 'nginx', packageName: 'nginx-light' },
  { program: 'unbound', packageName: 'unbound' },
  { program: 'dnsmasq', packageName: 'dnsmasq-base' },
];

/** ZooKeeper, which its package does not start, and the libraries by which others read services there. */
const zooKeeper = [
  { file: '/usr/share/zookeeper/bin/zkServer.sh', packageName: 'zookeeper' },
  { file: '/usr/share/java/curator-x-discovery.jar', packageName: 'libcurator-discovery-java' },
  { file: '/usr/share/java/curator-recipes.jar', packageName: 'libcurator-recipes-java' },
];

/** A library for Python that asks Consul. */
const consulClients = [
  { file: '/usr/lib/python3/dist-packages/consul/__init__.py', packageName: 'python3-consul2' },
];

/**
 * Installs what is missing and writes down what there is in `.cache/peers.json`: for each thing
 * `{ id, status: 'ready' | 'same' | 'unavailable', … }`, with a reason where it is not ready.
 */
export function ensurePeers() {
  mkdirSync(cache, { recursive: true });
  const failure = ensurePrograms(systemPrograms);
  const shellFailure = ensurePrograms(shells);
  if (shellFailure !== undefined) console.error(`Completion is tried less: ${shellFailure}`);
  const browserFailure = ensurePrograms(browsers);
  if (browserFailure !== undefined) console.error(`The page is not tried: ${browserFailure}`);
  const clientFailure = process.env['CI'] === 'true' ? ensurePrograms(dnsClients) : undefined;
  if (clientFailure !== undefined) console.error(`DNS is tried less: ${clientFailure}`);
  const zooKeeperFailure = ensurePrograms(zooKeeper);
  if (zooKeeperFailure !== undefined) console.error(`ZooKeeper is not tried: ${zooKeeperFailure}`);
  const pythonFailure = ensurePrograms(consulClients);
  if (pythonFailure !== undefined) console.error(`Consul's HTTP is tried less: ${pythonFailure}`);
  const debian = debianPeer(failure);
  const record = [debian, newerPeer(debian), namespaces(failure), ...releasedPeers(), ...servers()];
  writeFileSync(join(cache, 'peers.json'), `${JSON.stringify(record, undefined, 2)}\n`);
  return record;
}

/**
 * Installs those that are missing: programs, or `file`s of packages without any. Returns why some of them still are,
 * or `undefined`.
 */
export function ensurePrograms(programs) {
  const missing = programs.filter(({ program, file }) =>
    file === undefined ? find(program) === undefined : !existsSync(file),
  );
  if (missing.length === 0) return undefined;
  const names = missing.map(({ packageName }) => packageName);
  if (!capture('apt-get', ['--version']).ok) {
    return `${names.join(', ')} missing, and there is no apt here`;
  }
  const prefix = rootPrefix();
  if (prefix === undefined) return `${names.join(', ')} missing, and no way to become root`;
  console.log(`Installing ${names.join(', ')} by apt …`);
  return install(prefix, names);
}

function install(prefix, names) {
  const apt = (...args) =>
    captureAsRoot(prefix, 'env', ['DEBIAN_FRONTEND=noninteractive', 'apt-get', ...args]);
  const wait = ['-o', 'DPkg::Lock::Timeout=120'];
  const attempt = () => apt(...wait, '-qq', '-y', '--no-install-recommends', 'install', ...names);
  const known = capture('apt-cache', ['--names-only', 'show', ...names]).ok;
  if (known && attempt().ok) return undefined;
  // A fresh machine has no package lists, and old lists name files that are gone.
  const update = apt(...wait, '-qq', 'update');
  const second = attempt();
  return second.ok ? undefined : [update.text, second.text].filter(Boolean).join('; ');
}

function debianPeer(failure) {
  const binary = find('serf');
  if (binary === undefined) return unavailable('debian', failure ?? 'serf is not on the path');
  const works = check(binary);
  if (works !== undefined) return unavailable('debian', works);
  const status = capture('dpkg-query', ['-W', '-f=${Version}', 'serf']);
  return { id: 'debian', status: 'ready', binary, version: status.ok ? status.stdout : 'unknown' };
}

function newerPeer(debian) {
  const present = downloadedPeer();
  const isSame = debian.status === 'ready' && present?.status === 'same';
  if (present?.status === 'ready' || isSame) return present;
  const archive = debianArchive();
  if (archive === undefined) {
    return unavailable('newer', 'the apt sources of this machine name no Debian archive');
  }
  console.log('Looking for a newer serf in a later Debian …');
  const reasons = [];
  for (const suite of laterSuites.filter((name) => name !== archive.codename)) {
    const result = fetchFrom(suite, archive, debian.version);
    if (result.status === 'ready') return remember(result);
    reasons.push(result);
  }
  // The later ones hold no newer version: then the installed one is the newest there is.
  const same = reasons.find(({ status }) => status === 'same');
  return same ? remember(same) : unavailable('newer', reasons.map((r) => r.reason).join('; '));
}

function fetchFrom(suite, archive, installed) {
  const directory = join(cache, 'peers', suite);
  const isWanted = (version) => installed === undefined || isNewer(version, installed);
  const { version, reason } = unpack({ packageName: 'serf', suite, archive, directory, isWanted });
  if (version === undefined) return unavailable('newer', reason);
  if (!isWanted(version)) {
    return { id: 'newer', status: 'same', suite, reason: `${suite} has ${version}, no newer one` };
  }
  const binary = join(directory, 'usr', 'bin', 'serf');
  const works = check(binary);
  if (works !== undefined) return unavailable('newer', `${suite}: ${works}`);
  return { id: 'newer', status: 'ready', suite, binary, version };
}

/** Compares upstream versions: a mere rebuild of the same release is not newer. */
function isNewer(version, installed) {
  const upstream = (text) => text.replace(/-[^-]*$/, '');
  return capture('dpkg', ['--compare-versions', upstream(version), 'gt', upstream(installed)]).ok;
}

const rememberedIn = join(cache, 'peers', 'newer.json');

function remember(peer) {
  mkdirSync(join(cache, 'peers'), { recursive: true });
  writeFileSync(rememberedIn, `${JSON.stringify(peer, undefined, 2)}\n`);
  return peer;
}

function downloadedPeer() {
  if (!existsSync(rememberedIn)) return undefined;
  const peer = JSON.parse(readFileSync(rememberedIn, 'utf8'));
  return peer.status === 'ready' && check(peer.binary) !== undefined ? undefined : peer;
}

/** Whether tests may make network namespaces: they need root, and a kernel that grants it. */
function namespaces(failure) {
  const ip = find('ip');
  if (ip === undefined) return unavailable('namespaces', failure ?? 'ip is not on the path');
  if (process.getuid?.() !== 0) return unavailable('namespaces', 'they need root');
  const name = `folkmoot-${process.pid}`;
  const added = capture(ip, ['netns', 'add', name]);
  if (!added.ok) return unavailable('namespaces', added.text);
  const linked = capture(ip, ['-n', name, 'link', 'add', 'a0', 'type', 'veth', 'peer', 'b0']);
  capture(ip, ['netns', 'delete', name]);
  if (!linked.ok) return unavailable('namespaces', linked.text);
  return { id: 'namespaces', status: 'ready', binary: ip };
}

/** Why the agent does not run, or `undefined` if it does. */
function check(binary) {
  const { ok, stdout, text } = capture(binary, ['version']);
  if (ok && stdout.includes('Agent Protocol')) return undefined;
  return `${binary} does not run: ${text || stdout}`;
}

function unavailable(id, reason) {
  return { id, status: 'unavailable', reason };
}
