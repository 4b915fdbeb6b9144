/** Compiles a TypeScript program of the manual against the built package, with the project's strict settings. */

import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { Child } from '../../support/processes/child.ts';
import { makeFolder, removeFolder } from '../../support/machine/temporary-folder.ts';
import { root } from './packaged-agent.ts';

export async function compiled(code: string): Promise<{ errors: string; javaScript: string }> {
  // Inside the repository, a program finds the package by its name.
  mkdirSync(join(root, '.cache'), { recursive: true });
  const folder = makeFolder(join(root, '.cache'));
  try {
    writeFileSync(join(folder, 'main.mts'), code);
    writeFileSync(join(folder, 'tsconfig.json'), '{ "extends": "../../tsconfig.base.json" }');
    const args = [join(root, 'node_modules/typescript/bin/tsc'), '-p', folder];
    await using compiler = new Child({ command: process.execPath, args });
    await compiler.ended;
    return { errors: compiler.text(), javaScript: readFileSync(join(folder, 'main.mjs'), 'utf8') };
  } finally {
    await removeFolder(folder);
  }
}
