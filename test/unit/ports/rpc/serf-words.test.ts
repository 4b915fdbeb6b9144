/** The RPC port uses the exact text of Serf's error messages, because scripts match on it. */

import { describe, expect, it } from 'vitest';

import { FolkmootError } from '../../../../src/model/error.ts';
import { base64Fault } from '../../../../src/ports/rpc/base64-fault.ts';
import { eventWords, inSerfsWords, sizeWords } from '../../../../src/ports/rpc/serf-words.ts';

describe('invalid base64', () => {
  it.each([
    ['foo', 0],
    ['Zm9v!', 4],
    ['Zm9vYg', 4],
    ['Z', 0],
    ['=', 0],
    ['Z===', 1],
    ['Zg=', 3],
    ['Zg=v', 2],
    ['Zm8=Zm8=', 4],
    ['Zg==\n!', 5],
  ])('is found in %j at byte %i, as Go counts', (text, fault) => {
    expect(base64Fault(text)).toBe(fault);
  });

  it.each(['', 'Zm9v', 'Zm8=', 'Zg==', 'Zm\r\n9v', 'Zg=\n=\n', '+/+/'])(
    'is not found in %j',
    (text) => {
      expect(base64Fault(text)).toBeUndefined();
    },
  );
});

describe('a refusal by the node', () => {
  const refuse = (code: FolkmootError['code']) => async (): Promise<never> => {
    throw new FolkmootError(code, 'shorten it', { bytes: 9, bytesMax: 8 });
  };

  it.each([
    ['ERR_TAGS_SIZE', 'Encoded length of tags exceeds limit of 8 bytes: shorten it'],
    ['ERR_QUERY_SIZE', 'query exceeds limit of 8 bytes: shorten it'],
    [
      'ERR_RESPONSE_SIZE',
      'failed to respond to key query: response exceeds limit of 8 bytes: shorten it',
    ],
    ['ERR_STATE', 'shorten it'],
  ] as const)('with the code %s is reported as %j', async (code, message) => {
    const told = inSerfsWords(refuse(code), sizeWords);
    await expect(told).rejects.toMatchObject({ code, message, details: { bytesMax: 8 } });
  });

  it('names the size that is too large: of the event itself, or as it is sent', async () => {
    const told = (plainBytes: number): Promise<never> =>
      inSerfsWords(refuse('ERR_EVENT_SIZE'), eventWords(plainBytes));
    await expect(told(9)).rejects.toThrow(
      'user event exceeds configured limit of 8 bytes before encoding: shorten it',
    );
    await expect(told(8)).rejects.toThrow(
      'encoded user event exceeds configured limit of 8 bytes after encoding: shorten it',
    );
  });
});
