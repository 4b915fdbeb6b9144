/** The keys of an agent's configuration. */

import { initialText } from '../../src/agent/config/config-key.ts';
import type { ConfigKey, KeyKind } from '../../src/agent/config/config-key.ts';
import { keysByTopic } from '../../src/agent/config/config-keys.ts';
import { code, tableOf } from './markdown.ts';

const kindNames: Readonly<Record<KeyKind, string>> = {
  text: 'string',
  bool: 'boolean',
  integer: 'integer',
  duration: 'duration',
  texts: 'array',
  tags: 'object',
  mdns: 'object',
  services: 'array',
  checks: 'array',
};

export function configKeysTables(): string {
  return Object.entries(keysByTopic)
    .map(([topic, keys]) => `### ${topic}\n\n${keysTable(Object.values(keys))}`)
    .join('\n\n');
}

function keysTable(keys: readonly ConfigKey[]): string {
  const rows = keys.map((key) => {
    const { name, flag, kind, help, inSerf } = key;
    const initial = initialText(key);
    return [
      `${code(name)}${inSerf === true ? '' : ' †'}`,
      flag === undefined ? '' : code(`-${flag}`),
      `${kindNames[kind]}${initial === undefined ? '' : ` (${initial})`}`,
      help,
    ];
  });
  return tableOf(['key', 'flag', 'type (default)', 'meaning'], rows);
}
