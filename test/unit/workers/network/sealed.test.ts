import { expect, it } from 'vitest';

import { compressedBytesMax, sealed } from '../../../../src/workers/network/sealed.ts';
import { messageTypes } from '../../../../src/wire/message-types.ts';
import { StreamReader } from '../../../../src/wire/stream.ts';

const security = { keyring: undefined, label: '' };

it.each([
  { what: 'small', bytes: 1000, type: messageTypes.compress },
  { what: 'large', bytes: compressedBytesMax, type: messageTypes.pushPull },
  { what: 'so large that it has to be', bytes: 20 * 1024 * 1024, type: messageTypes.compress },
])('a state that is $what is compressed only if that is quick', ({ bytes, type }) => {
  const userState = new Uint8Array(bytes);
  const message = { kind: 'push-pull', join: false, nodes: [], userState } as const;
  const stream = sealed(message, { security, compressedBytesMin: 0, isDialer: false });
  expect(stream?.[0]).toBe(type);
  const read = new StreamReader({ security, isDialer: true }).push(stream ?? new Uint8Array(0));
  expect(read).toMatchObject({ message: { userState: { length: bytes } } });
});
