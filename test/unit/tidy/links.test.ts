/** The links between the pages, and those from the code to the pages, lead somewhere. */

import { existsSync, statSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { expect, it } from 'vitest';
import { root, trackedFiles } from './tree.ts';

const pages = new Map(
  trackedFiles()
    .filter(({ path }) => path.endsWith('.md'))
    .map(({ path, text }) => [path, text.replaceAll(/^```.*?^```/gms, '')]),
);

it('every link of a page leads to a file of the repository, and to a heading that it has', () => {
  const broken = [...pages].flatMap(([path, text]) =>
    [...text.matchAll(/\]\((?<target>[^)\s]+)\)/g)]
      .map(({ groups }) => groups?.['target'] ?? '')
      .filter((target) => !/^\w+:/.test(target) && !leads(path, target))
      .map((target) => `${path}: ${target}`),
  );
  expect(broken).toEqual([]);
});

it('every page that a message, a comment or a manifest names is there, with its heading', () => {
  const broken = trackedFiles()
    .filter(({ path }) => /^(?:src|packaging|examples)\/(?!.*\.md$)/.test(path))
    .flatMap(({ path, text }) =>
      (text.match(/\bdocs\/[\w/-]+\.md(?:#[\w-]+)?/g) ?? [])
        .filter((target) => !leads('README.md', target))
        .map((target) => `${path}: ${target}`),
    );
  expect(broken).toEqual([]);
});

function leads(from: string, target: string): boolean {
  const [file = '', anchor] = target.split('#');
  const path = file === '' ? from : relative(root, join(root, dirname(from), file));
  if (!existsSync(join(root, path))) return false;
  if (anchor === undefined) return true;
  return statSync(join(root, path)).isFile() && anchorsOf(pages.get(path) ?? '').includes(anchor);
}

/** The anchors that GitHub gives to headings. */
function anchorsOf(text: string): readonly string[] {
  return [...text.matchAll(/^#{1,6} (?<title>.+)$/gm)].map(({ groups }) =>
    (groups?.['title'] ?? '')
      .toLowerCase()
      .replaceAll(/\[(?<text>[^\]]*)\]\([^)]*\)/g, '$<text>')
      .replaceAll(/[^\p{L}\p{N}\s_-]/gu, '')
      .replaceAll(' ', '-'),
  );
}
