/** Programs of the system that tests run beside Folkmoot; those of administrators are not on everybody's path. */

import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';

const places = [...(process.env['PATH'] ?? '').split(delimiter), '/usr/sbin', '/sbin'];

/** Where a program is; `undefined`: it is not installed. */
export function findProgram(name: string): string | undefined {
  return places.map((place) => join(place, name)).find((path) => existsSync(path));
}
