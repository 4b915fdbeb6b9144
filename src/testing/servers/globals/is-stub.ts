import { isMock } from './is-mock.ts';
import { crypto, os } from './patchable-modules.ts';

const originals = new Set<unknown>([
  os.hostname,
  Reflect.get(process, 'uptime'),
  crypto.randomBytes,
  crypto.randomInt,
  crypto.randomFill,
  crypto.randomFillSync,
  Reflect.get(globalThis.crypto, 'getRandomValues'),
]);

/** Whether a test has replaced one of the functions above, with a mock or by a plain assignment. */
export function isStub(method: object): boolean {
  return isMock(method) || !originals.has(method);
}
