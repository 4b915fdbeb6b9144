/** Rewords the messages of Folkmoot's API so that they name the agent's configuration keys instead of API options. */

import type { ConfigKey } from './config-key.ts';
import { configKeys } from './config-keys.ts';

/**
 * The configuration key of each option whose name has several words, and so cannot be mistaken for an English word. If
 * the node and the registry have a limit of the same name, messages mean the node's, which comes first.
 */
const keyOfOption: ReadonlyMap<string, string> = new Map(
  Object.values<ConfigKey>(configKeys)
    .flatMap(({ option = '', name }) => (/[A-Z]/.test(option) ? [[option, name] as const] : []))
    .toReversed(),
);

/** Matches an API option's name in a message. Skips quoted text and words next to a slash, because those are user input. */
const optionWord = new RegExp(
  String.raw`(?<=^|[ (])(?:'[^']*'|"[^"]*"|(?:limits\.)?(${[...keyOfOption.keys()].join('|')})(?=$|[ ,;)]|[.:](?: |$)))`,
  'g',
);

/** Replaces each API option name in the text with the agent's configuration key for that option. */
export function inKeys(text: string): string {
  return text.replaceAll(optionWord, (all, option?: string) =>
    option === undefined ? all : keyName(option),
  );
}

/** Rewrites the log fields `limit`, `limits` and `reason`: API option names become configuration keys. */
export function fieldsInKeys(fields: object): object {
  const entries = Object.entries(fields).map(([name, value]: [string, unknown]) => {
    if (name === 'limits' && typeof value === 'object' && value !== null) {
      const limits = Object.entries(value).map(([limit, max]) => [keyName(limit), max]);
      return [name, Object.fromEntries(limits)];
    }
    const isMessage = (name === 'limit' || name === 'reason') && typeof value === 'string';
    return [name, isMessage ? inKeys(value) : value];
  });
  return Object.fromEntries(entries) as object;
}

function keyName(option: string): string {
  return keyOfOption.get(option) ?? option;
}
