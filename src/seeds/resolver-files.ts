/** Parses the parts of `/etc/hosts` and `/etc/resolv.conf` that look-ups need. */

import { parseIp } from '../model/address.ts';

/** Returns the addresses of `host` from the content of a hosts file. */
export function hostsEntries(host: string, hosts: string): readonly string[] {
  const wanted = host.toLowerCase();
  return wordsByLine(hosts.toLowerCase())
    .filter((words) => words.includes(wanted, 1))
    .map(([address = '']) => parseIp(address))
    .filter((ip) => ip !== undefined);
}

/** Returns the fully qualified names to query, in the order that resolv.conf(5) specifies. */
export function searchNames(name: string, resolvConf: string): readonly string[] {
  if (name.endsWith('.')) return [name];
  const [, ...domains] =
    wordsByLine(resolvConf).findLast(([key]) => key === 'search' || key === 'domain') ?? [];
  const searched = domains.filter((domain) => domain !== '.').map((domain) => `${name}.${domain}`);
  const ndots = resolverOption('ndots', resolvConf) ?? 1;
  return name.split('.').length > ndots ? [name, ...searched] : [...searched, name];
}

/** Returns a number from the lines `options NAME:N`. The last one counts. */
export function resolverOption(
  name: 'ndots' | 'timeout' | 'attempts',
  resolvConf: string,
): number | undefined {
  const option = wordsByLine(resolvConf)
    .flatMap(([key, ...values]) => (key === 'options' ? values : []))
    .findLast((value) => new RegExp(`^${name}:\\d+$`).test(value));
  return option === undefined ? undefined : Number(option.slice(name.length + 1));
}

/** Adds the two environment variables that override resolv.conf(5) to its text. */
export function withOverrides(
  resolvConf: string,
  { LOCALDOMAIN, RES_OPTIONS = '' }: Readonly<Record<string, string | undefined>>,
): string {
  const search = LOCALDOMAIN === undefined ? '' : `search ${LOCALDOMAIN}`;
  return `${resolvConf}\n${search}\noptions ${RES_OPTIONS}`;
}

function wordsByLine(text: string): readonly (readonly string[])[] {
  return text.split('\n').map((line) =>
    line
      .replace(/[#;].*/, '')
      .trim()
      .split(/\s+/),
  );
}
