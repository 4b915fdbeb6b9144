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

/** Returns one source for each variable. @throws FolkmootError `ERR_OPTION`, naming the variable. */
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
 * Warns about values that have quotes or spaces around them. Unlike a shell, Docker's `--env-file` keeps the quotes, so
 * they would become part of the value.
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
  // A script may be in quotes, which are meant for the shell that runs it.
  if (name === 'eventHandlers' || !['text', 'texts', 'tags'].includes(kind)) return undefined;
  if (/^(?<quote>["']).*\k<quote>$/s.test(text)) return 'quotes';
  // Spaces around array items are removed anyway.
  return kind === 'text' && text !== text.trim() ? 'blanks' : undefined;
}

/** Warns about each unknown variable that starts with `FOLKMOOT_`. */
export function unknownVariables(environment: Variables): readonly string[] {
  const known = (Object.keys(configKeys) as ConfigName[]).map(environmentName);
  return withoutEffect(environment, {
    prefix: 'FOLKMOOT_',
    known,
    meant: (rest) => {
      const name = meantKey(rest);
      return name === undefined ? undefined : environmentName(name);
    },
  });
}

function parseVariable(name: ConfigName, text: string, where: string): unknown {
  const { kind } = configKeys[name];
  switch (kind) {
    case 'texts': {
      // No address starts with `["` or `[]`, so this must be a JSON array.
      if (/^\[\s*(?:"|\])/.test(text)) return decodeKey(name, parseText(text, where, false), where);
      if (name === 'retryJoin') return partsOf(text, '\n').flatMap(seedsOf);
      // Event handlers contain commas themselves, between their filters.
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

/** Splits a line of seeds at commas. A source such as `exec=…` may contain commas, so it takes the rest of the line. */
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
