/** The versions and the machine with which the benchmarks run. */

import { readFileSync } from 'node:fs';
import { cpus, totalmem } from 'node:os';
import type { Peer } from '../../test/support/machine/peer-records.ts';

export function environmentOf(peer: Peer): string {
  const manifest = readFileSync(new URL('../../package.json', import.meta.url), 'utf8');
  const { version } = JSON.parse(manifest) as { version: string };
  const versions = `Folkmoot ${version}, Node.js ${process.versions.node} and Serf ${peer.version}`;
  const cores = `${cpus().length} cores (${cpus()[0]?.model.trim() ?? 'unknown'})`;
  const memory = `${Math.round(totalmem() / 2 ** 30)} GiB of memory`;
  return `${versions}, on ${process.platform} ${process.arch} with ${cores} and ${memory}`;
}
