/** Reports what this node lacks on its machine: file descriptors, capacity for connections, and a working disk. */

import { statfs } from 'node:fs/promises';
import { dirname } from 'node:path';

import type { NodeStats } from '../../index.ts';
import type { Shortages } from '../../node/observing/shortages.ts';
import { within } from '../../system/time/within.ts';
import type { Finding } from './examination.ts';

/** The free space below which a disk counts as full. */
const freeBytesMin = 4_096;

/** Maximum time to wait for a disk to report its free space. */
const diskMsMax = 1_000;

export function shortageFindings({ all }: Shortages): readonly Finding[] {
  if (all.length === 0) {
    const text = 'nothing was refused for lack of file descriptors or connections';
    return [{ check: 'resources', verdict: 'ok', text }];
  }
  return all.map(({ text, remedy, agoMs }) => ({
    check: 'resources',
    verdict: 'warn',
    text: `${text}; last seen ${Math.round(agoMs / 1_000)} s ago`,
    remedy,
  }));
}

/** Returns no finding if the node writes no files. */
export async function diskFindings(
  { files }: Shortages,
  { snapshot }: Pick<NodeStats, 'snapshot'>,
): Promise<readonly Finding[]> {
  if (files.size === 0) return [];
  const folders = [...new Set(Array.from(files.keys(), (path) => dirname(path)))];
  const faults = [
    ...Array.from(files.values(), (fault) => fault()),
    snapshot?.isBehind === true ? 'the snapshot file cannot be written' : undefined,
    ...(await Promise.all(folders.map(spaceFault))),
  ].filter((fault) => fault !== undefined);
  if (faults.length === 0) {
    return [{ check: 'disk', verdict: 'ok', text: `no write is failing in ${folders.join(', ')}` }];
  }
  const remedy = 'free some space, or repair the disk: the node tries again by itself';
  return faults.map((text) => ({ check: 'disk', verdict: 'warn', text, remedy }));
}

async function spaceFault(folder: string): Promise<string | undefined> {
  let fault: string | undefined = `the disk of ${folder} does not answer`;
  const measured = statfs(folder).then(
    // Some network file systems report no size at all.
    ({ blocks, bavail, bsize }) => blocks > 0 && bavail * bsize < freeBytesMin,
    () => false,
  );
  await within(
    diskMsMax,
    measured.then((isFull) => (fault = isFull ? `the disk of ${folder} is full` : undefined)),
  );
  return fault;
}
