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

/** Names of flags by the names of the API's options. */
const flagNames: Readonly<Record<string, string | undefined>> = {
  addresses: 'join',
  advertise: 'advertise',
  bind: 'bind',
  encryptKey: 'encrypt',
  label: 'label',
  name: 'name',
  id: 'id',
  port: 'port',
  address: 'address',
  tags: 'tag',
  meta: 'meta',
  zone: 'zone',
  weight: 'weight',
  warningWeight: 'warning-weight',
  taggedAddresses: 'tagged-address',
  service: 'service',
  http: 'http',
  tcp: 'tcp',
  grpc: 'grpc',
  ttlMs: 'ttl',
  intervalMs: 'interval',
  strategy: 'strategy',
  near: 'near',
  key: 'key',
  settleMs: 'settle',
  status: 'status',
  check: 'check',
};
