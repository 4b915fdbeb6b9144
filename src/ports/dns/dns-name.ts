/** Parses DNS names in Consul's naming scheme, such as `web.service`, `v1.web.service.eu` and `db-1.node`. */

import { ipFromBytes } from '../../model/addresses/address.ts';

export type Target =
  /**
   * A service: `[tag.]name.service[.where]`. The label `where` is a zone or the datacenter. The RFC 2782 forms are
   * `_name._tcp[.service][.where]` and `_name._tag[.service][.where]`.
   */
  | {
      readonly kind: 'service';
      readonly service: string;
      readonly tag: string | undefined;
      /**
       * Whether to ignore `tag` if no instance has that tag. The field is `true` for a name such as `_web._udp`. In
       * such a name, `_udp` can mean either the tag `udp` or the protocol UDP.
       */
      readonly isTagOptional?: boolean;
      /** The DNS label that selects a zone, such as `eu`. If the label is the datacenter's name, all zones match. */
      readonly where: string | undefined;
    }
  /** The DNS name of a member. The field `name` can contain dots. */
  | { readonly kind: 'node'; readonly name: string; readonly where: string | undefined }
  /**
   * A name that encodes an IP address in hex, such as `0a000005.addr`. An SRV record points to such a name if the
   * instance has a different IP address than its member.
   */
  | { readonly kind: 'address'; readonly ip: string; readonly where: string | undefined }
  /** The name of this DNS server itself: `ns.<domain>`. */
  | { readonly kind: 'server' }
  /** A name that exists only as a parent of other names: `service`, `node`, `addr`, a zone or the datacenter. */
  | { readonly kind: 'between'; readonly where: string | undefined }
  | { readonly kind: 'nothing' };

export type ServiceTarget = Extract<Target, { readonly kind: 'service' }>;

/** Maximum length of a DNS name, without its final dot. */
const nameLengthMax = 253;

const nothing: Target = { kind: 'nothing' };

/** Parses a DNS name to find what it refers to. The name must be in lower case, without the domain suffix. */
export function targetOf(name: string): Target {
  if (name === 'ns') return { kind: 'server' };
  const labels = name.split('.');
  const last = labels.length - 1;
  // The label `service`, `node` or `addr` comes last (`web.service`) or second to last (`web.service.dc1`).
  const places = [
    { at: last, where: undefined },
    { at: last - 1, where: labels[last] },
  ];
  for (const { at, where } of places) {
    const read = readers[labels[at] ?? ''];
    if (read === undefined) continue;
    return at === 0 ? { kind: 'between', where } : read(labels.slice(0, at), where);
  }
  // An RFC 2782 name may omit the label `service`, as in `_web._tcp`.
  for (const { at, where } of places) {
    if (labels[at]?.startsWith('_') === true) return readService(labels.slice(0, at + 1), where);
  }
  return last === 0 ? { kind: 'between', where: name } : nothing;
}

type Read = (labels: readonly string[], where: string | undefined) => Target;

const readers: Readonly<Record<string, Read | undefined>> = Object.assign(
  Object.create(null) as object,
  {
    service: readService,
    node: (labels, where) => ({ kind: 'node', name: labels.join('.'), where }),
    addr: readAddress,
  } satisfies Record<string, Read>,
);

function readService(labels: readonly string[], where: string | undefined): Target {
  const [first = '', second = ''] = labels;
  if (labels.length === 2 && first.startsWith('_') && second.startsWith('_')) {
    const tag = second === '_tcp' ? undefined : second.slice(1);
    return { kind: 'service', service: first.slice(1), tag, isTagOptional: tag === 'udp', where };
  }
  const tag = labels.slice(0, -1).join('.');
  return {
    kind: 'service',
    service: labels.at(-1) ?? '',
    tag: tag === '' ? undefined : tag,
    where,
  };
}

function readAddress(labels: readonly string[], where: string | undefined): Target {
  const [digits = ''] = labels;
  const isHex = labels.length === 1 && /^(?:[\da-f]{8}|[\da-f]{32})$/.test(digits);
  const ip = isHex ? ipFromBytes(Buffer.from(digits, 'hex')) : undefined;
  return ip === undefined ? nothing : { kind: 'address', ip, where };
}

/** The IP address in a name for reverse look-ups, such as `5.0.0.10.in-addr.arpa`. */
export function reversedIp(name: string): string | undefined {
  const ipv4 = /^((?:\d{1,3}\.){4})in-addr\.arpa$/.exec(name)?.[1];
  if (ipv4 !== undefined) {
    const bytes = ipv4.split('.').slice(0, 4).map(Number).toReversed();
    return bytes.every((byte) => byte < 256) ? ipFromBytes(Uint8Array.from(bytes)) : undefined;
  }
  const ipv6 = /^((?:[\da-f]\.){32})ip6\.arpa$/.exec(name)?.[1];
  if (ipv6 === undefined) return undefined;
  return ipFromBytes(Buffer.from(ipv6.replaceAll('.', '').split('').toReversed().join(''), 'hex'));
}

/** Whether a string is a valid DNS name in which no character needs escaping. */
export function isDnsName(name: string): boolean {
  return name.length <= nameLengthMax && /^[\w-]{1,63}(?:\.[\w-]{1,63})*$/.test(name);
}
