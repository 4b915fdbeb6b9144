/** Sorts the test files into projects, by their folder and their module tags. */

import { globSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

const root = resolve(import.meta.dirname, '../../..');

/** The folders of `test`, and the tags that give a file a project of its own, such as `unit-io`. */
const folders = {
  unit: ['io'],
  property: ['io'],
  sim: [],
  integration: ['cpu'],
  interop: ['cpu', 'heavy'],
} as const;

export type Folder = keyof typeof folders;

export interface TestFile {
  readonly path: string;
  readonly project: string;
  readonly isLong: boolean;
  readonly isNight: boolean;
}

export function testFilesIn(folder: Folder): TestFile[] {
  return globSync('**/*.test.ts', { cwd: join(root, 'test', folder) }).map((name) => {
    const path = join('test', folder, name);
    const text = readFileSync(join(root, path), 'utf8');
    const hasTag = (tag: string): boolean => text.includes(`// @module-tag ${tag}`);
    const tag = folders[folder].find(hasTag);
    const project = tag === undefined ? folder : `${folder}-${tag}`;
    return { path, project, isLong: hasTag('long'), isNight: hasTag('night') };
  });
}
