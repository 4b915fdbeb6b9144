/** Rewords the errors of Folkmoot's API for the command line, so that they name flags instead of API options. */

import { formatGoDuration } from '../../model/go-duration.ts';

/** Rewrites an error message: option names become flags, and milliseconds become durations such as `5s`. */
export function inFlags(reason: string): string {
  const { name = '', rest = '' } =
    /^Option (?:checks\[\d+\]\.)?(?<name>\w+)(?:\[\d+\]|\.[^ ]+)? is not valid: (?<rest>.*)$/s.exec(
      reason,
    )?.groups ?? {};
  const flag = flagNames[name];
  if (flag === undefined) return reason;
  const problem = name.endsWith('Ms')
    ? rest
        .replace('Give a whole number from', 'Give a duration from')
        .replaceAll(/\d+/g, (ms) => formatGoDuration(Number(ms)))
    : rest;
  return `-${flag} is not valid: ${problem}`;
}

/** The API options that have a flag of the same name. */
const sameNames =
  'advertise bind label name id port address meta zone weight service http tcp grpc strategy near key status check';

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
