/** Computes digests of plain data, to compare the outputs of two runs without storing them. */

import { isBytes, isMap, isSet } from '../utils/realms.ts';
import type { KeyGuard } from './key-guard.ts';

const offsetBasis = 0x811c9dc5;
const prime = 0x01000193;

/**
 * Returns a 32-bit FNV-1a hash of plain data. A value must have the same hash before and after it is recorded. The
 * function therefore skips `undefined` properties, and treats all types of byte arrays alike. A recording replaces
 * encryption keys with dummy values, so the function hashes those dummy values instead of the keys.
 */
export function digestOf(value: unknown, guard: KeyGuard): number {
  const digest = new Digest(guard);
  digest.add(value);
  return digest.value;
}

class Digest {
  readonly #guard: KeyGuard;
  #hash = offsetBasis;

  constructor(guard: KeyGuard) {
    this.#guard = guard;
  }

  get value(): number {
    return this.#hash >>> 0;
  }

  add(value: unknown): void {
    switch (typeof value) {
      case 'string':
        return this.#text(this.#guard.text(value));
      case 'number':
        return this.#text(`n${value}`);
      case 'bigint':
        // A bigint is hashed like a number, because a decoder may return an integer as either type.
        return this.#text(`n${value}`);
      case 'boolean':
        return this.#byte(value ? 1 : 2);
      case 'object':
        return value === null ? this.#byte(3) : this.#object(value);
      case 'undefined':
      case 'function':
      case 'symbol':
        return this.#byte(4);
      default:
        return undefined;
    }
  }

  #object(value: object): void {
    if (isBytes(value)) return this.#bytes(this.#guard.bytes(value));
    if (Array.isArray(value)) {
      this.#byte(5);
      for (const item of value as readonly unknown[]) this.add(item);
    } else if (isMap(value)) {
      this.#byte(6);
      for (const [key, item] of value) {
        this.add(key);
        this.add(item);
      }
    } else if (isSet(value)) {
      this.#byte(7);
      for (const item of value) this.add(item);
    } else {
      this.#byte(8);
      for (const [key, item] of Object.entries(value) as [string, unknown][]) {
        if (item === undefined) continue;
        this.#text(key);
        this.add(item);
      }
    }
    // Mark the end of the contents. Without this byte, [[], 1] and [[1]] would have the same digest.
    this.#byte(9);
  }

  #text(text: string): void {
    this.#byte(10);
    for (let index = 0; index < text.length; index += 1) this.#byte(text.charCodeAt(index));
  }

  #bytes(bytes: Uint8Array): void {
    this.#byte(11);
    for (const byte of bytes) this.#byte(byte);
    this.#byte(9);
  }

  #byte(unit: number): void {
    this.#hash = Math.imul(this.#hash ^ unit, prime);
  }
}
