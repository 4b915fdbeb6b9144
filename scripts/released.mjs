/**
 * Builds the released versions from the git history, for tests that run them beside the current version. Each is built
 * once, in `.cache/<version>`.
 */

import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { capture, readIfThere, root } from './run.mjs';

/** The commit of each release with which the current version must stay compatible. */
const commits = JSON.parse(readIfThere(join(root, 'test/released/commits.json')));

/** What a build and the tests need of a release, beside the files in its root. */
const folders = ['src', 'scripts', 'ui', 'packaging'];

/** Returns `{ id, status, … }` for each of these releases, in the same form as for the tests' other peers. */
export function releasedPeers(versions = Object.keys(commits)) {
  return Object.entries(commits)
    .filter(([id]) => versions.includes(id))
    .map(([id, commit]) => releasedPeer(id, commit));
}

function releasedPeer(id, commit) {
  const directory = join(root, '.cache', id);
  const stamp = join(directory, 'commit');
  const stampText = [commit, ...folders].join(' ');
  const peer = { id, binary: join(directory, 'dist/agent/main.js') };
  if (readIfThere(stamp) === stampText) {
    return { ...peer, status: 'ready' };
  }
  console.log(`Building the release ${id} …`);
  const reason = make(commit, directory);
  if (reason !== undefined) return { ...peer, status: 'unavailable', reason };
  writeFileSync(stamp, stampText);
  return { ...peer, status: 'ready' };
}

/** Builds one commit. Returns the reason of a failure, or `undefined`. */
function make(commit, directory) {
  rmSync(directory, { recursive: true, force: true });
  mkdirSync(directory, { recursive: true });
  const archive = join(directory, 'archive.tar');
  const present = folders.filter(
    (folder) => capture('git', ['cat-file', '-e', `${commit}:${folder}`]).ok,
  );
  const steps = [
    ['git', ['archive', `--output=${archive}`, commit, ':(glob)*', ...present]],
    ['tar', ['-xf', archive, '-C', directory]],
  ];
  for (const [command, args] of steps) {
    const { ok, text } = capture(command, args);
    if (!ok) return `${text} (a shallow clone lacks the commit: git fetch --unshallow)`;
  }
  rmSync(archive);
  symlinkSync(join(root, 'node_modules'), join(directory, 'node_modules'), 'dir');
  const built = capture(process.execPath, ['scripts/build.mjs', '--always'], { cwd: directory });
  return built.ok ? undefined : built.text;
}
