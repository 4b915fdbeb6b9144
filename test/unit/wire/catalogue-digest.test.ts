import { describe, expect, it } from 'vitest';

import { BucketDigest, digestBytes, ownerKey } from '../../../src/catalogue/bucket-digest.ts';
import { limits } from '../../../src/wire/limits.ts';
import { toHex } from '../../support/wire/vectors.ts';

const place = { epoch: 1_700_000_000_000, version: 300 };

describe('the digest on the wire', () => {
  it.each([
    { owner: 'web-1', bucket: 4, hash: '7d7cb62ffed2ea52' },
    { owner: 'ö', bucket: 11, hash: '43752d4890e141b4' },
  ])('has the bytes that the protocol says for $owner', ({ owner, bucket, hash }) => {
    const digest = new BucketDigest();
    digest.toggle(ownerKey(owner), place);
    const expected = new Uint8Array(digestBytes);
    expected.set(Buffer.from(hash, 'hex'), 8 * bucket);
    expect(toHex(digest.toBytes())).toBe(toHex(expected));
  });

  it('has the length that its message carries', () => {
    expect(digestBytes).toBe(limits.catalogueDigestBytes);
  });
});
