/** A thread of a test as one file, which starts in a fraction of the time that its hundreds of modules take. */

import { basename } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'rolldown';

const folder = new URL(
  `../../../.cache/threads/${process.env['VITEST_POOL_ID']}/`,
  import.meta.url,
);

async function bundledThread(entry: URL): Promise<URL> {
  const input = fileURLToPath(entry);
  const bundle = new URL(`${basename(input, '.mjs')}.cjs`, folder);
  await build({
    input,
    platform: 'node',
    output: { file: fileURLToPath(bundle), format: 'cjs', codeSplitting: false, comments: false },
  });
  return bundle;
}

export const faultyThread = await bundledThread(new URL('faulty-thread.mjs', import.meta.url));
