/**
 * Unpacks packages of apt archives without installing them, and without root. A package comes from this machine's own
 * sources, whichever distribution they belong to. On Debian, it can also come from another suite of the same archive.
 */

import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { capture, find, readIfThere } from './run.mjs';

/** For each suite that this process has read: apt's options, and the error of `apt-get update`, if any. */
const suites = new Map();

/**
 * Unpacks a package into `directory`. `suite` names a release of Debian; without it, the machine's own sources are
 * used. Returns the `version` that is offered, or the `reason` why there is none. A version that `isWanted` refuses is
 * not unpacked.
 */
export function unpack({ packageName, suite, directory, isWanted = () => true }) {
  if (find('apt-get') === undefined) return { reason: 'this system has no apt' };
  if (!suites.has(suite)) suites.set(suite, readSuite(suite));
  const { options, fault } = suites.get(suite);
  const version = options && candidate(packageName, options);
  const source = suite ?? "this system's apt archive";
  if (version === undefined)
    return { reason: `${source}: ${fault || `no package ${packageName}`}` };
  if (!isWanted(version)) return { version };
  console.log(`Unpacking ${packageName} ${version} into .cache …`);
  rmSync(directory, { recursive: true, force: true });
  mkdirSync(directory, { recursive: true });
  const download = [...options, '-q', 'download', `${packageName}=${version}`];
  const { ok, text } = capture('apt-get', download, { cwd: directory });
  const file = readdirSync(directory).find((name) => name.endsWith('.deb'));
  if (!ok || file === undefined) return { reason: `${source}: ${text}` };
  capture('dpkg-deb', ['-x', join(directory, file), directory]);
  rmSync(join(directory, file));
  return { version };
}

/** Fetches the package lists into a temporary folder. The system's own lists may be old, and only root updates them. */
function readSuite(suite) {
  const directory = mkdtempSync(join(tmpdir(), 'folkmoot-apt-'));
  process.once('exit', () => rmSync(directory, { recursive: true, force: true }));
  const sources = suite === undefined ? {} : sourcesOf(suite, directory);
  if (sources === undefined) return { fault: 'this system does not use the Debian archive' };
  const settings = { ...sources, ...privateState(directory) };
  const options = Object.entries(settings).flatMap(([key, value]) => ['-o', `${key}=${value}`]);
  // One source that fails, such as an abandoned PPA, leaves the lists of the others usable.
  return { options, fault: capture('apt-get', [...options, '-q', 'update']).text };
}

function candidate(packageName, options) {
  const { stdout } = capture('apt-cache', [...options, 'madison', packageName]);
  return stdout.split('\n')[0]?.split('|')[1]?.trim() || undefined;
}

/** Settings that make apt leave the system's own state alone. */
function privateState(directory) {
  for (const path of ['lists/partial', 'cache/archives/partial']) {
    mkdirSync(join(directory, path), { recursive: true });
  }
  return {
    'Dir::State': directory,
    'Dir::State::lists': join(directory, 'lists'),
    'Dir::State::status': '/var/lib/dpkg/status',
    'Dir::Cache': join(directory, 'cache'),
    'Acquire::Languages': 'none',
  };
}

/** Settings that make apt read only one suite of the Debian archive, or `undefined` on another distribution. */
function sourcesOf(suite, directory) {
  const archive = debianArchive();
  if (archive === undefined) return undefined;
  const sources = join(directory, 'suite.sources');
  const stanza = ['Types: deb', `URIs: ${archive.uri}`, `Suites: ${suite}`, 'Components: main'];
  writeFileSync(sources, `${[...stanza, ...archive.signedBy].join('\n')}\n`);
  return {
    'Dir::Etc::sourcelist': sources,
    'Dir::Etc::sourceparts': '/dev/null',
    'Dir::Etc::preferences': '/dev/null',
    'Dir::Etc::preferencesparts': '/dev/null',
    'APT::Default-Release': '',
  };
}

/** The Debian archive that this machine's own apt uses, and the keys it trusts for it. */
function debianArchive() {
  const codename = /^VERSION_CODENAME=(.*)$/m.exec(readIfThere('/etc/os-release'))?.[1];
  const format = '$(REPO_URI)|$(SOURCESENTRY)|$(COMPONENT)|$(RELEASE)|$(CODENAME) $(ORIGIN)';
  const targets = (...flags) =>
    capture('apt-get', ['indextargets', ...flags, '--format', format, 'Created-By: Packages'])
      .stdout.split('\n')
      .map((line) => line.split('|'))
      .filter(([, , component]) => component === 'main');
  // Before the first `apt-get update`, which needs root, apt knows only what the sources themselves say.
  const isDebian = /^ID=debian$/m.test(readIfThere('/etc/os-release'));
  const target =
    targets().find((fields) => fields[4] === `${codename} Debian`) ??
    targets('--no-release-info').find((fields) => isDebian && fields[3] === codename);
  if (target === undefined) return undefined;
  const [uri, entry] = target;
  return { uri, signedBy: signedBy(entry) };
}

/** The Signed-By field of a source: `file:n` is the n-th stanza of a `.sources` file, or line n of a list. */
function signedBy(entry) {
  const [, file, number] = /^(.*):(\d+)$/.exec(entry) ?? [];
  if (file === undefined) return [];
  const text = readIfThere(file);
  if (!file.endsWith('.sources')) {
    const line = text.split('\n')[Number(number) - 1] ?? '';
    const keys = /\[[^\]]*signed-by=([^\]\s]+)/i.exec(line)?.[1];
    return keys === undefined ? [] : [`Signed-By: ${keys}`];
  }
  const stanzas = text.split(/\n\s*\n/).filter((stanza) => /^[^#\s]/m.test(stanza));
  const stanza = stanzas[Number(number) - 1] ?? '';
  // An embedded key goes on over indented lines.
  const field = /^Signed-By:.*(?:\n[ \t].*)*/im.exec(stanza)?.[0];
  return field === undefined ? [] : [field];
}
