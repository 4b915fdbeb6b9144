import crypto from 'node:crypto';
import { errorOf, ignore } from './helpers.mjs';

export const programs = {
  'invalid arguments of random functions': () =>
    Promise.all(
      [
        () => crypto.randomBytes(-1),
        () => crypto.randomBytes('8', ignore),
        () => crypto.randomBytes(8, 'no function'),
        () => crypto.randomInt(3, 3),
        () => crypto.randomInt(1.5, ignore),
        () => crypto.randomFill(Buffer.alloc(8)),
        () => crypto.randomFill(Buffer.alloc(8), 9, ignore),
        () => crypto.randomFillSync(Buffer.alloc(8), 4, 5),
        () => crypto.getRandomValues(new Float32Array(1)),
        () => crypto.getRandomValues(new Uint8Array(65_537)),
      ].map(errorOf),
    ),
};
