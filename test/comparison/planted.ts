/** A build with one planted fault, which shows that the comparison can fail. */

import { writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

/** Writes a package into `folder` that equals the one in `root`, except that its nodes send each event twice. */
export function plantDoubledEvents(root: string, folder: string): void {
  const { resolve } = createRequire(join(root, 'package.json'));
  const real = (entry: string) => JSON.stringify(pathToFileURL(resolve(`folkmoot/${entry}`)));
  const fault = `
    import * as testing from ${real('testing')};
    export const startCluster = (options, start) =>
      testing.startCluster(options, (node) => {
        const emit = node.emit.bind(node);
        node.emit = (...args) => emit(...args).then(() => emit(...args));
        return start(node);
      });`;
  writeFileSync(
    join(folder, 'index.mjs'),
    `export * from ${JSON.stringify(pathToFileURL(resolve('folkmoot')))};`,
  );
  for (const entry of ['testing', 'registry', 'http', 'undici']) {
    const text = `export * from ${real(entry)};${entry === 'testing' ? fault : ''}`;
    writeFileSync(join(folder, `${entry}.mjs`), text);
  }
  const manifest = {
    name: 'folkmoot',
    version: 'planted',
    exports: { '.': './index.mjs', './*': './*.mjs' },
  };
  writeFileSync(join(folder, 'package.json'), JSON.stringify(manifest));
}
