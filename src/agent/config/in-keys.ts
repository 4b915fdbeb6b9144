/** Rewords messages of the node and the registry for an operator, who sets keys and not options. */

import { configKeys } from './config-keys.ts';
import type { ConfigName } from './config-keys.ts';
import { nodeLimits, registryLimitName, registryLimits } from './limit-keys.ts';

/** The limits of the node that Serf's agent can set as well, with the keys that it has for them. */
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

/** An option as a word of its own. Next to a quote, a slash or the like it is a user's text. */
const optionWord = new RegExp(
  String.raw`(?<=^|[ (])(?:limits\.)?(${[...keyOfOption.keys()].join('|')})(?=$|[ ,;)]|[.:](?: |$))`,
  'g',
);

/** Replaces the names of the library's options by the keys that set them in an agent. */
export function inKeys(text: string): string {
  return text.replaceAll(optionWord, (_, option: string) => keyName(option));
}

/** The same for the fields of a log entry: `limit`, `limits`, and the reason of a failure. */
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
