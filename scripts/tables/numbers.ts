/** Numbers of the source, and how the manual writes them. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from './root.ts';

/** The number that a constant, or a member of an object, has in a file below `src`, or that it imports. */
export function numberIn(path: string, name: string): number {
  const pattern = new RegExp(
    String.raw`^(?:(?:export )?const | {2})${name}(?: =|:) (.+)[;,]$`,
    'm',
  );
  const source = readFileSync(join(root, 'src', path), 'utf8');
  const [, expression] = pattern.exec(source) ?? [];
  if (expression === undefined) {
    const [, from] =
      new RegExp(String.raw`^import \{[^}]*\b${name}\b[^}]*\} from '(.+)';$`, 'm').exec(source) ??
      [];
    if (from === undefined) throw new Error(`${path} has no number ${name}.`);
    return numberIn(join(path, '..', from), name);
  }
  const plain = expression
    .replaceAll('_', '')
    .replaceAll(/\b[a-z]\w*/gi, (other) => `${numberIn(path, other)}`);
  return valueOf(plain, `${path}: ${name}`);
}

/** Of `2 ** 31 - 1` or `64 * 1024`. */
function valueOf(expression: string, place: string): number {
  const [first = '', ...others] = expression.split(' - ');
  const product = first
    .split(/ \* (?!\*)/)
    .map((factor) => factor.split(' ** ').map(Number))
    .reduce((result, [base = 0, power = 1]) => result * base ** power, 1);
  const value = others.reduce((result, subtrahend) => result - Number(subtrahend), product);
  if (Number.isNaN(value)) throw new Error(`${place} is no plain number: ${expression}`);
  return value;
}

type Unit = readonly [size: number, name: string];

const kibibyte = 1024;
const byteUnits: readonly Unit[] = [
  [kibibyte ** 3, 'GiB'],
  [kibibyte ** 2, 'MiB'],
  [kibibyte, 'KiB'],
  [1, 'bytes'],
];

// A day is 24 h, as timeouts are usually given.
const hourMs = 3_600_000;
const timeUnits: readonly Unit[] = [
  [365 * 24 * hourMs, 'years'],
  [hourMs, 'h'],
  [60_000, 'min'],
  [1_000, 's'],
  [1, 'ms'],
];

/** A number in the unit that the end of its name implies, such as `64 KiB` for `…BytesMax`. */
export function numberText(name: string, value: number): string {
  if (/(?:^b|B)ytes(?:PerSecond|Hard)?(?:Max|Min)?$/.test(name)) return inUnits(value, byteUnits);
  if (value > 0 && /Ms(?:Max|Min)?$/.test(name)) return inUnits(value, timeUnits);
  return value.toLocaleString('en');
}

/** In the largest unit of which it has a whole or half number. */
function inUnits(value: number, units: readonly Unit[]): string {
  const fitting = units.find(([size]) => value >= size && (2 * value) % size === 0);
  const [size, name] = fitting ?? [1, ''];
  return `${(value / size).toLocaleString('en')} ${name}`;
}
