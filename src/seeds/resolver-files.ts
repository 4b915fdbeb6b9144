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
  let domains: readonly string[] = [];
  let ndots = 1;
  for (const [key, ...values] of wordsByLine(resolvConf)) {
    if (key === 'search' || key === 'domain') domains = values.filter((value) => value !== '.');
    const option = key === 'options' ? values.findLast((value) => /^ndots:\d+$/.test(value)) : '';
    if (option) ndots = Number(option.slice('ndots:'.length));
  }
  const searched = domains.map((domain) => `${name}.${domain}`);
  return name.split('.').length > ndots ? [name, ...searched] : [...searched, name];
}

function wordsByLine(text: string): readonly (readonly string[])[] {
  return text.split('\n').map((line) =>
    line
      .replace(/[#;].*/, '')
      .trim()
      .split(/\s+/),
  );
}
