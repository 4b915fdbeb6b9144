/** The keys of an agent's configuration. */

import { initialText } from '../../src/agent/config/config-key.ts';
import type { ConfigKey, KeyKind } from '../../src/agent/config/config-key.ts';
import { configKeys } from '../../src/agent/config/config-keys.ts';
import { code, tableOf } from './markdown.ts';

const kindNames: Readonly<Record<KeyKind, string>> = {
  text: 'text',
  bool: 'switch',
  integer: 'number',
  duration: 'duration',
  texts: 'list',
  tags: 'object',
  mdns: 'object',
  services: 'list',
  checks: 'list',
};

/** Most flags have the name of their key, with dashes. */
function flagText(name: string, flag: string): string {
  return flag === name.replaceAll('_', '-') ? ' ‡' : `, ${code(`-${flag}`)}`;
}

export function configKeysTable(): string {
  const rows = Object.values<ConfigKey>(configKeys).map((key) => {
    const { name, flag, kind, help, own } = key;
    const initial = initialText(key);
    const names = flag === undefined ? code(name) : `${code(name)}${flagText(name, flag)}`;
    return [
      `${names}${own === true ? ' †' : ''}`,
      `${kindNames[kind]}${initial === undefined ? '' : ` (${initial})`}`,
      help,
    ];
  });
  return tableOf(['key, flag', 'value (default)', ''], rows);
}
