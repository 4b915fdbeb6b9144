/** Where scripts of a test write down which process they are. */

import { readFile } from 'node:fs/promises';
import { waitFor } from '../../support/results/wait-for.ts';

export async function pidIn(file: string): Promise<number> {
  const text = await waitFor(() => readFile(file, 'utf8'), { describe: file, everyMs: 10 });
  return Number(text);
}
