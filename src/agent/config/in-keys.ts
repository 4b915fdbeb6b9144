/** Rewords the messages of Folkmoot's API so that they name the agent's configuration keys instead of API options. */

import { configKeys } from './config-keys.ts';
import type { ConfigName } from './config-keys.ts';
import { nodeLimits, registryLimitName, registryLimits } from './limit-keys.ts';

/** Maps the node's limit options to the equivalent configuration keys of Serf's agent. */
export const serfLimits = {
  userEventBytesMax: 'userEventSizeLimit',
  queryBytesMax: 'querySizeLimit',
  queryResponseBytesMax: 'queryResponseSizeLimit',
  reconnectIntervalMs: 'reconnectIntervalMs',
  reconnectTimeoutMs: 'reconnectTimeoutMs',
  tombstoneTimeoutMs: 'tombstoneTimeoutMs',
} as const satisfies Readonly<Record<string, ConfigName>>;

const keyOfOption: ReadonlyMap<string, ConfigName> = new Map<string, ConfigName>([
  ...registryLimits.map((limit) => [limit, registryLimitName(limit)] as const),
  ...nodeLimits.map((limit) => [limit, limit] as const),
  ...Object.entries(serfLimits),
  ...(
    [
      'broadcastTimeoutMs',
      'journalEntriesMax',
      'receiveBufferBytes',
      'allowedCidrs',
      'encryptKey',
      'keyringFile',
    ] as const
  ).map((name) => [name, name] as const),
]);

/** Matches an API option's name in a message. Skips words next to a quote or slash, because those are user input. */
const optionWord = new RegExp(
  String.raw`(?<=^|[ (])(?:limits\.)?(${[...keyOfOption.keys()].join('|')})(?=$|[ ,;)]|[.:](?: |$))`,
  'g',
);

/** Replaces each API option name in the text with the agent's configuration key for that option. */
export function inKeys(text: string): string {
  return text.replaceAll(optionWord, (_, option: string) => keyName(option));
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
  const name = keyOfOption.get(option);
  return name === undefined ? option : configKeys[name].name;
}
