/** The six bytes of protocol versions (the "version vector") in alive messages and push/pulls. */

import { sameBytes } from '../../utils/bytes.ts';
import type { Versions } from './member.ts';

/** Folkmoot's protocol versions. Like Serf, Folkmoot understands memberlist versions 1 to 5, and sends version 2. */
export const ownVersions: Versions = {
  protocolMin: 1,
  protocolMax: 5,
  protocolCurrent: 2,
  delegateMin: 2,
  delegateMax: 5,
  delegateCurrent: 5,
};

const ownBytes = write(ownVersions);

/** Decodes the six version bytes. Missing bytes count as 0. The result might be the shared object `ownVersions`. */
export function versionsFromBytes(bytes: Uint8Array | null): Versions {
  if (sameBytes(bytes, ownBytes)) return ownVersions;
  const at = (index: number): number => bytes?.[index] ?? 0;
  return {
    protocolMin: at(0),
    protocolMax: at(1),
    protocolCurrent: at(2),
    delegateMin: at(3),
    delegateMax: at(4),
    delegateCurrent: at(5),
  };
}

/** Encodes the protocol versions as six bytes. Do not modify the result, because it might be a shared array. */
export function versionsToBytes(versions: Versions): Uint8Array {
  return versions === ownVersions ? ownBytes : write(versions);
}

function write(versions: Versions): Uint8Array {
  return Uint8Array.of(
    versions.protocolMin,
    versions.protocolMax,
    versions.protocolCurrent,
    versions.delegateMin,
    versions.delegateMax,
    versions.delegateCurrent,
  );
}
