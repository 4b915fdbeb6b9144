/** What `scripts/setup.mjs` found on this machine for the tests: Go agents, and network namespaces. */

import { describe } from 'vitest';
import { peerRecords } from './peer-records.ts';
import type { Peer } from './peer-records.ts';
import { nightUnless } from '../runner/night.ts';

export type { Peer };

/**
 * A group of tests against each Go agent there is to test with, each version once. Those of an agent
 * that could not be had are skipped, by name. Those of the newer agent run at night.
 */
export function describeWithPeers(
  what: string,
  tests: (peer: Peer) => void,
  ids: readonly Peer['id'][] = ['debian', 'newer'],
): void {
  for (const id of ids) {
    const record = peerRecords.find((candidate) => candidate.id === id);
    if (record?.status === 'same') continue;
    const { binary = '', version = record?.reason ?? 'not set up' } = record ?? {};
    // The tests would inherit the option `skip: false`, which overrides their own `skipIf`.
    const skip = record?.status !== 'ready' && { skip: true };
    const options = { concurrent: true, ...nightUnless(id === 'debian'), ...skip };
    describe(`${what}, with the Go agent ${id} (${version})`, options, () => {
      tests({ id, binary, version });
    });
  }
}

/** Whether network namespaces can be made. */
export const hasNamespaces = peerRecords.some(
  ({ id, status }) => id === 'namespaces' && status === 'ready',
);
