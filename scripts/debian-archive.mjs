/** Unpacks packages of any suite of the Debian archive that this machine uses, without installing them. */

import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { capture, readIfThere } from './run.mjs';

export const noArchive = 'the apt sources of this machine name no Debian archive';

/** For each suite that this process has read: apt's options, or the reason why the suite cannot be read. */
const suites = new Map();

/**
 * Unpacks a package into `directory`. Returns the version that the suite has, or the reason why there is none; a
 * version that `isWanted` refuses is not unpacked. Needs no root.
 */
export function unpack({ packageName, suite, archive, directory, isWanted = () => true }) {
  if (!suites.has(suite)) suites.set(suite, readSuite(suite, archive));
  const { options, reason } = suites.get(suite);
  if (options === undefined) return { reason };
  const version = candidate(packageName, options);
  if (version === undefined) return { reason: `${suite} has no package ${packageName}` };
  if (!isWanted(version)) return { version };
  console.log(`Unpacking ${packageName} ${version} into .cache …`);
  rmSync(directory, { recursive: true, force: true });
  mkdirSync(directory, { recursive: true });
  const download = [...options, '-q', 'download', `${packageName}=${version}`];
  const { ok, text } = capture('apt-get', download, { cwd: directory });
  const file = readdirSync(directory).find((name) => name.endsWith('.deb'));
  if (!ok || file === undefined) return { reason: `${suite}: ${text}` };
  capture('dpkg-deb', ['-x', join(directory, file), directory]);
  rmSync(join(directory, file));
  return { version };
}

function readSuite(suite, archive) {
  const directory = mkdtempSync(join(tmpdir(), 'folkmoot-apt-'));
  process.once('exit', () => rmSync(directory, { recursive: true, force: true }));
  const options = privateApt(suite, archive, directory);
  const { ok, text } = capture('apt-get', [...options, '-q', 'update']);
  return ok ? { options } : { reason: `${suite}: ${text}` };
}

function candidate(packageName, options) {
  const { stdout } = capture('apt-cache', [...options, 'madison', packageName]);
  return stdout.split('\n')[0]?.split('|')[1]?.trim() || undefined;
}

/** Options that make apt read one suite of the same archive, and leave the system's own state alone. */
function privateApt(suite, archive, directory) {
  for (const path of ['lists/partial', 'cache/archives/partial']) {
    mkdirSync(join(directory, path), { recursive: true });
  }
  const sources = join(directory, 'suite.sources');
  const stanza = ['Types: deb', `URIs: ${archive.uri}`, `Suites: ${suite}`, 'Components: main'];
  writeFileSync(sources, `${[...stanza, ...archive.signedBy].join('\n')}\n`);
  const settings = {
    'Dir::Etc::sourcelist': sources,
    'Dir::Etc::sourceparts': '/dev/null',
    'Dir::Etc::preferences': '/dev/null',
    'Dir::Etc::preferencesparts': '/dev/null',
    'Dir::State': directory,
    'Dir::State::status': '/var/lib/dpkg/status',
    'Dir::Cache': join(directory, 'cache'),
    'APT::Default-Release': '',
    'Acquire::Languages': 'none',
  };
  return Object.entries(settings).flatMap(([key, value]) => ['-o', `${key}=${value}`]);
}

/** The Debian archive that this machine's own apt uses, and the keys it trusts for it. */
export function debianArchive() {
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
  return { uri, codename, signedBy: signedBy(entry) };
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
