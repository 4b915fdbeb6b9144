/** Describes WebSocket frames. In hex they would say nothing, because a client masks them with random bytes. */

import { Buffer } from 'node:buffer';

import { formatData, formatText, spaced } from '../format-text.ts';

const controlFrames = new Map([
  [0x8, '(close frame)'],
  [0x9, '(ping frame)'],
  [0xa, '(pong frame)'],
]);

/** Falls back to the bytes if `data` does not consist of whole frames. */
export function formatFrames(data: Buffer): string {
  const texts: string[] = [];
  for (let rest = data; rest.length > 0;) {
    const frame = readFrame(rest);
    if (frame === undefined) return formatData(data);
    texts.push(spaced(controlFrames.get(frame.opcode), formatData(frame.payload)));
    rest = rest.subarray(frame.bytes);
  }
  return texts.length > 1 ? formatText(texts.join(' ')) : texts.join('');
}

/** RFC 6455, section 5.2, has the layout. */
function readFrame(data: Buffer): { opcode: number; payload: Buffer; bytes: number } | undefined {
  const [first = 0, second = 0] = data;
  let length = second & 0x7f;
  let lengthEnd = 2;
  if (length === 126) lengthEnd = 4;
  if (length === 127) lengthEnd = 10;
  const isMasked = second >= 0x80;
  const start = isMasked ? lengthEnd + 4 : lengthEnd;
  if (data.length < start) return undefined;
  if (lengthEnd === 4) length = data.readUInt16BE(2);
  if (lengthEnd === 10) length = Number(data.readBigUInt64BE(2));
  if (data.length < start + length) return undefined;
  const payload = Buffer.from(data.subarray(start, start + length));
  if (isMasked) {
    for (const [at, byte] of payload.entries()) {
      payload[at] = byte ^ data.readUInt8(lengthEnd + (at % 4));
    }
  }
  return { opcode: first & 0x0f, payload, bytes: start + length };
}
