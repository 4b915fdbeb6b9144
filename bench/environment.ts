/** What a run says about itself: machine, versions, command. */

import { readFileSync } from 'node:fs';
import type { Peer } from '../test/support/peer-records.ts';
import { machineText } from './machine.ts';

export interface Environment {
  readonly machine: string;
  readonly versions: string;
  readonly command: string;
}

export function environmentOf(peer: Peer): Environment {
  const manifest = readFileSync(new URL('../package.json', import.meta.url), 'utf8');
  const { version } = JSON.parse(manifest) as { version: string };
  return {
    machine: machineText(),
    versions: `Folkmoot ${version}, Node ${process.versions.node}, Serf ${peer.version}`,
    command: 'npm run bench --',
  };
}
