/** The small files of an operator: keyring, configuration, tags. An error is theirs to read, and has a code. */

import { mergeConfig } from '../../../src/agent/config/merge-config.ts';
import { decodeConfig } from '../../../src/agent/config/decode-config.ts';
import { configKeys } from '../../../src/agent/config/config-keys.ts';
import { parseTagsFile } from '../../../src/agent/daemon/tags-file.ts';
import { FolkmootError } from '../../../src/model/error.ts';
import { parseKeyring } from '../../../src/workers/storage/keyring-file.ts';
import { assertThat, words } from '../fuzz-target.ts';
import type { FuzzTarget } from '../fuzz-target.ts';
import { bytesOfFile, wrapped } from '../vectors.ts';

const decoder = new TextDecoder();

/** The first byte says which file it is. */
const readers: readonly ((text: string) => void)[] = [
  (text) => {
    const keys = parseKeyring(text, 'keyring.json');
    assertThat(keys.length > 0, 'a keyring without keys');
    assertThat(
      keys.every(({ length }) => [16, 24, 32].includes(length)),
      'a key of another size',
    );
  },
  (text) => {
    const config = decodeConfig(text, 'agent.json');
    mergeConfig(config, config);
  },
  (text) => {
    for (const value of parseTagsFile(text, 'tags.json').values()) {
      assertThat(typeof value === 'string', 'a tag that is no text');
    }
  },
];

export const target: FuzzTarget = {
  name: 'files',
  bytesMax: 1_024,
  dictionary: words(
    ...Object.values(configKeys).map(({ name }) => `"${name}":`),
    '{',
    '}',
    '[',
    ']',
    '"',
    ',',
    ':',
    'null',
    'true',
    'false',
    '0',
    '-1',
    '1e999',
    '1.5',
    '"30s"',
    '"1h-1s"',
    '""',
    '"__proto__":',
    '"constructor":',
    '\\u0000',
    '\\ud800',
    '[]',
    '{}',
    '[[',
    '{"":',
    'AAAAAAAAAAAAAAAAAAAAAA==',
    '"tags":{"a":"b"}',
    '\u{feff}',
  ),
  seeds: () => [
    wrapped(0, bytesOfFile('keyring/after-install-use-remove.json')),
    wrapped(1, sample(fullConfig)),
    wrapped(2, sample({ role: 'web', zone: 'north' })),
  ],
  run(input) {
    const read = readers[(input[0] ?? 0) % readers.length];
    try {
      read?.(decoder.decode(input.subarray(1)));
    } catch (error) {
      assertThat(FolkmootError.is(error) && error.code === 'ERR_OPTION', String(error));
    }
  },
};

function sample(value: unknown): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(value));
}

const samples = {
  text: 'a',
  bool: true,
  integer: 3,
  duration: '1m30s',
  texts: ['a', 'b'],
  tags: { a: 'b' },
  mdns: { interface: 'eth0', disable_ipv4: true },
  services: [{ service: 'api', port: 80 }],
  checks: [{ name: 'disk', ttl: '1m' }],
};

const fullConfig = Object.fromEntries(
  Object.values(configKeys).map(({ name, kind }) => [name, samples[kind]]),
);
