/** Rewords errors of nodes and registries for the command line, because they name options of the API. */

import { formatGoDuration } from '../../model/go-duration.ts';

/**
 * If the error is about an invalid option, names the flag instead, and writes durations as flags
 * take them.
 */
export function inFlags(reason: string): string {
  const { name = '', rest = '' } =
    /^Option (?:checks\[\d+\]\.)?(?<name>\w+)(?:\[\d+\]|\.[^ ]+)? is not valid: (?<rest>.*)$/s.exec(
      reason,
    )?.groups ?? {};
  const flag = flagNames[name];
  if (flag === undefined) return reason;
  const said = name.endsWith('Ms')
    ? rest
        .replace('Give a whole number from', 'Give a duration from')
        .replaceAll(/\d+/g, (ms) => formatGoDuration(Number(ms)))
    : rest;
  return `-${flag} is not valid: ${said}`;
}

/** Options of the API whose flags have the same name. */
const sameNames =
  'advertise bind label name id port address meta zone weight service http tcp grpc strategy near key status check';

/** Names of flags by the names of the API's options. */
const flagNames: Readonly<Record<string, string | undefined>> = {
  ...Object.fromEntries(sameNames.split(' ').map((name) => [name, name])),
  addresses: 'join',
  encryptKey: 'encrypt',
  tags: 'tag',
  warningWeight: 'warning-weight',
  taggedAddresses: 'tagged-address',
  ttlMs: 'ttl',
  intervalMs: 'interval',
  settleMs: 'settle',
};
