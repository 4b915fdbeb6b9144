/** The commands in the manual and the manifests name the version that this repository builds. */

import { expect, it } from 'vitest';
import { release } from '../../../src/model/release.ts';
import { trackedFiles } from './tree.ts';

const files = trackedFiles();
const { version } = JSON.parse(files.find(({ path }) => path === 'package.json')?.text ?? '');

function found(pattern: RegExp): readonly string[] {
  return files
    .filter(({ path }) => /^(?:README|docs|examples|packaging)/.test(path))
    .flatMap(({ path, text }) => (text.match(pattern) ?? []).map((match) => `${path}: ${match}`));
}

it('src/model/release.ts has the version of the package', () => {
  expect(release).toBe(version);
});

it('each archive and image that a page or manifest names has the version of the package', () => {
  const named = found(
    /folkmoot-[\d.]+\.tgz|(?:folkmoot|replicated-log|partitioned-log):\d+\.\d+\.\d+/g,
  );
  expect(named).not.toEqual([]);
  expect(named.filter((one) => !one.includes(version))).toEqual([]);
});

it('no page installs the package by its name, because it is not on npm', () => {
  expect(found(/npm (?:install|i) (?:--global |-g )?folkmoot\b/g)).toEqual([]);
});

it('test/last-release.json names the latest release of the changelog', () => {
  const text = (name: string): string => files.find(({ path }) => path === name)?.text ?? '';
  const heading = /^## (?<version>[\d.]+) \([\d-]+, commit (?<commit>\w+)\)$/m;
  const latest = heading.exec(text('CHANGELOG.md'))?.groups;
  expect(JSON.parse(text('test/last-release.json'))).toEqual({ ...latest });
});
