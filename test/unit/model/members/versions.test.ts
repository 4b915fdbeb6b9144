import { describe, expect, it } from 'vitest';
import {
  ownVersions,
  versionsFromBytes,
  versionsToBytes,
} from '../../../../src/model/members/versions.ts';

describe('the version vector', () => {
  // Go: TestCreate_badProtocolVersion, TestDefaultConfig, TestDefaultLANConfig_protocolVersion
  // Differs from TestDefaultConfig: Serf's library speaks 4 by default, its agent 5. Folkmoot
  // speaks 5.
  // Differs from TestCreate_badProtocolVersion: The version is no option: Folkmoot speaks 5, as
  // Serf's agent does, and understands 2 to 5.
  // Go: TestCreate_protocolVersion
  // Differs from TestCreate_protocolVersion: The version is no option: Folkmoot speaks 2, as every
  // Serf does, and understands 1 to 5.
  it('is six bytes: memberlist 1 to 5 speaking 2, Serf 2 to 5 speaking 5', () => {
    expect([...versionsToBytes(ownVersions)]).toEqual([1, 5, 2, 2, 5, 5]);
  });

  it('is unchanged after encoding and decoding', () => {
    expect(versionsFromBytes(versionsToBytes(ownVersions))).toEqual(ownVersions);
  });

  it('reads as zeros where it is missing or short', () => {
    const zeros = versionsFromBytes(null);
    expect(Object.values(zeros)).toEqual([0, 0, 0, 0, 0, 0]);
    expect(versionsFromBytes(Uint8Array.of(1, 5, 2))).toEqual({
      ...zeros,
      protocolMin: 1,
      protocolMax: 5,
      protocolCurrent: 2,
    });
  });
});
