/** TCP streams both ways, whole and in pieces: pings, push/pulls, user messages, and the catalogue's. */

import { isDeepStrictEqual } from 'node:util';

import { codec } from '../../../src/wire/codec.ts';
import { sealStream, StreamReader } from '../../../src/wire/stream.ts';
import { protocolWords } from '../dictionary.ts';
import { assertThat } from '../fuzz-target.ts';
import type { FuzzTarget } from '../fuzz-target.ts';
import { hexOf, unwrapped, wrapped } from '../vectors.ts';
import { wrapStream } from '../wrapping.ts';

export const target: FuzzTarget = {
  name: 'stream',
  bytesMax: 2_048,
  dictionary: protocolWords,
  seeds() {
    const streams = hexOf('memberlist-streams', 'hex');
    const requests = hexOf('tcp-ping', 'requestHex', 'replyHex');
    return [
      ...streams.map(unwrapped),
      ...requests.map(unwrapped),
      ...streams
        .slice(0, 8)
        .flatMap((bytes) => [4, 0x0c, 0x07, 0xcf].map((how) => wrapped(how, bytes))),
      ...hexOf('capture-plain', 'hex').map(unwrapped),
      ...hexOf('capture-encrypted', 'hex').map((bytes) => wrapped(2, bytes)),
      ...userStreams(),
    ];
  },
  run(input) {
    const isDialer = input.length % 2 === 0;
    const { bytes, security } = wrapStream(input, !isDialer);
    const whole = new StreamReader({ security, isDialer });
    whole.push(bytes);
    const inPieces = new StreamReader({ security, isDialer });
    const step = 1 + ((input.at(-1) ?? 0) % 61);
    for (let at = 0; at < bytes.length; at += step) inPieces.push(bytes.subarray(at, at + step));
    const read = whole.end();
    // However it is cut, it is the same message, or fails for the same reason.
    assertThat(isDeepStrictEqual(read, inPieces.end()), 'in pieces it is another message');
    if (read.kind !== 'message') return;
    const { message } = read;
    const isSendable = message.kind !== 'error' || message.text !== '';
    if (isSendable) sealStream(message, { security, compression: false, isDialer });
    if (message.kind === 'push-pull' && message.userState.length > 0) {
      codec.decodeSerf(message.userState);
    }
    if (message.kind === 'user') codec.decodeSerf(message.payload);
  },
};

/** Serf's state and the catalogue's messages, on a stream of their own. */
function userStreams(): Uint8Array[] {
  const options = { security: { keyring: undefined, label: '' }, compression: false };
  return [...hexOf('serf-push-pull-live', 'hex'), ...hexOf('serf-messages', 'hex')].map((payload) =>
    unwrapped(sealStream({ kind: 'user', payload }, { ...options, isDialer: true })),
  );
}
