/** Reads the configuration from environment variables, such as `FOLKMOOT_NODE_NAME=web-1`. */

import { configKeys, environmentName } from './config-keys.ts';
import type { ConfigName } from './config-keys.ts';
import type { ConfigSource } from './config-source.ts';
import { decodeKey, parseText } from './decode-config.ts';
import { meantKey } from './meant-key.ts';
import { parseScalar } from './parse-scalar.ts';
import { parseTag } from './parse-tag.ts';
import { valueOf, withoutEffect } from './variables.ts';
import type { Variables } from './variables.ts';

/** Returns one configuration source per variable. Throws `ERR_OPTION` if a variable has an invalid value. */
export function readEnvironment(environment: Variables): readonly ConfigSource[] {
  const sources: ConfigSource[] = [];
  for (const name of Object.keys(configKeys) as ConfigName[]) {
    const variable = environmentName(name);
    const text = valueOf(environment, variable);
    if (text === undefined) continue;
    const value = parseVariable(name, text, variable);
    if (value === undefined) continue;
    sources.push({ where: variable, config: { [name]: value } });
  }
  return sources;
}

/**
 * Warns about values that have quotes or spaces around them. Docker's `--env-file`, unlike a shell, keeps such quotes
 * as part of the value.
 */
export function wrappedVariables(environment: Variables): readonly string[] {
  return (Object.keys(configKeys) as ConfigName[]).flatMap((name) => {
    const variable = environmentName(name);
    const wrapping = wrappingOf(name, valueOf(environment, variable) ?? '');
    if (wrapping === undefined) return [];
    return [`${variable} has ${wrapping} around its value, which count as part of it. Drop them.`];
  });
}

function wrappingOf(name: ConfigName, text: string): 'quotes' | 'blanks' | undefined {
  const { kind } = configKeys[name];
  // Do not warn about quotes around an event handler. The shell that runs the handler removes the quotes.
  if (name === 'eventHandlers' || !['text', 'texts', 'tags'].includes(kind)) return undefined;
  if (/^(?<quote>["']).*\k<quote>$/s.test(text)) return 'quotes';
  // Do not warn about spaces around array items, because parsing removes them.
  return kind === 'text' && text !== text.trim() ? 'blanks' : undefined;
}

/** Warns about each unknown variable that starts with `FOLKMOOT_`. */
export function unknownVariables(environment: Variables): readonly string[] {
  const known = (Object.keys(configKeys) as ConfigName[]).map(environmentName);
  return withoutEffect(environment, {
    prefix: 'FOLKMOOT_',
    known,
    meant: (rest) => {
      // Programs often keep their key in FOLKMOOT_KEY. To read it would cut the agent off from unencrypted members.
      const name = rest === 'KEY' ? 'encryptKey' : meantKey(rest);
      return name === undefined ? undefined : environmentName(name);
    },
  });
}

function parseVariable(name: ConfigName, text: string, where: string): unknown {
  const { kind } = configKeys[name];
  switch (kind) {
    case 'texts': {
      // Recognise a JSON array by `["` or `[]`. A `[` alone is not enough, because `[::1]` is an IPv6 address.
      if (/^\[\s*(?:"|\])/.test(text)) return decodeKey(name, parseText(text, where, false), where);
      if (name === 'retryJoin') return partsOf(text, '\n').flatMap(seedsOf);
      // A handler can contain commas between its filters. So event handlers are separated only by line breaks.
      const separator = name === 'eventHandlers' ? '\n' : ',';
      return partsOf(text, separator);
    }
    case 'tags':
      if (text.startsWith('{')) return decodeKey(name, parseText(text, where, false), where);
      return new Map(partsOf(text, ',').map((part) => parseTag(part, where)));
    case 'mdns':
    case 'services':
    case 'checks':
      return decodeKey(name, parseText(text, where, false), where);
    case 'text':
    case 'bool':
    case 'integer':
    case 'duration':
      return parseScalar(kind, text, where);
    default:
      return kind satisfies never;
  }
}

/**
 * Splits a line at commas into seeds. An address provider such as `exec=…` can contain commas. So everything from the
 * start of a provider to the end of the line counts as one seed.
 */
function seedsOf(line: string): readonly string[] {
  const equals = line.indexOf('=');
  if (equals === -1) return partsOf(line, ',');
  const start = line.lastIndexOf(',', equals) + 1;
  return [...partsOf(line.slice(0, start), ','), line.slice(start).trim()];
}

function partsOf(text: string, separator: string): readonly string[] {
  return text
    .split(separator)
    .map((part) => part.trim())
    .filter((part) => part !== '');
}
