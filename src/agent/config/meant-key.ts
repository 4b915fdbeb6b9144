/** Guesses which configuration key the user meant when a file, flag or variable has an unknown name. */

import { nearestText } from '../../options/known-options.ts';
import type { ConfigKey } from './config-key.ts';
import { configKeys } from './config-keys.ts';
import type { ConfigName } from './config-keys.ts';

/** Returns the key whose name or flag equals `text`, or else the key with the most similar name. */
export function meantKey(text: string): ConfigName | undefined {
  const wanted = text.toLowerCase().replaceAll('-', '_');
  const nearest = names.has(wanted) ? wanted : nearestText(wanted, [...names.keys()]);
  return nearest === undefined ? undefined : names.get(nearest);
}

/** Maps the name of each configuration key, and the name of its flag, to that key. */
const names: ReadonlyMap<string, ConfigName> = new Map(
  Object.entries<ConfigKey>(configKeys).flatMap(([key, { name, flag = name }]) => {
    const meant = key as ConfigName; // `Object.entries` loses the type of the keys.
    return [
      [flag.replaceAll('-', '_'), meant],
      [name, meant],
    ];
  }),
);
