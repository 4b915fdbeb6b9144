/** Parses the values of individual options. Each error says what is wrong and how to correct it. */

import type { Address, Cidr } from '../../model/addresses/address.ts';
import { parseCidr, parseIp } from '../../model/addresses/address.ts';
import { FolkmootError } from '../../model/error.ts';
import type { Tags } from '../../model/members/member.ts';
import { metaBytesMax } from '../../model/messages/message-bounds.ts';
import { optionError } from '../../options/option-error.ts';
import { hidden, listOf } from '../../options/option-table.ts';
import { encodeTags } from '../../wire/tags.ts';
import { parseHostPort } from '../../model/addresses/host-port.ts';
import { isObject } from '../../utils/is-object.ts';
import { isBytes, isMap } from '../../utils/realms.ts';

export { refuseUnknown } from '../../options/known-options.ts';
export { parseChoice } from '../../options/parse-option.ts';
export { optionError };

/** Tags, as a plain object or a `Map` of strings. */
export type TagsInput = Tags | Readonly<Record<string, string>>;

/** An encryption key: 16, 24 or 32 bytes, or the base64 string that `folkmoot keygen` prints. */
export type KeyInput = string | Uint8Array;

/** Maximum length of a node name. Serf has the same limit if its name validation is on. */
const nameBytesMax = 128;

/** Maximum number of encryption keys. A node might have to try every key on a packet, which costs CPU time. */
const keysMax = 64;

const keySizes: readonly number[] = [16, 24, 32];

/** Parses an address to listen on or to advertise. Refuses a host name, which might resolve to several addresses. */
export function parseSocketAddress<Port extends number | undefined>(
  option: string,
  text: unknown,
  defaults: { readonly ip: string; readonly port: Port },
): { readonly ip: string; readonly port: number | Port } {
  if (typeof text === 'string' && parseCidr(text) !== undefined) {
    const instead = option.endsWith('bind')
      ? 'Give the subnet as advertise.'
      : 'For all addresses of this machine, give 0.0.0.0.';
    throw optionError(option, text, `Give an IP address, not a subnet. ${instead}`);
  }
  const parts = typeof text === 'string' ? parseHostPort(text) : undefined;
  const ip = parts === undefined || parts.host === '' ? defaults.ip : parseIp(parts.host);
  if (parts === undefined || ip === undefined || ip === '') {
    throw optionError(option, text, "Give an IP address and port, such as '127.0.0.1:7946'.");
  }
  return { ip, port: parts.port ?? defaults.port };
}

/** Parses the address to advertise, or the subnet that holds it. Port 0 stands for the bound port. */
export function parseAdvertise(option: string, text: unknown): Address | { readonly subnet: Cidr } {
  if (typeof text !== 'string' || !text.includes('/'))
    return parseSocketAddress(option, text, { ip: '', port: 0 });
  const subnet = parseCidr(text);
  if (subnet !== undefined) return { subnet };
  throw optionError(
    option,
    text,
    "Give an IP address, or a subnet without a port, such as '10.9.0.0/24'.",
  );
}

/**
 * Validates the name of this node. Folkmoot is stricter than Serf's default. The name must not be empty, because other
 * nodes address this node by name. The name must also fit in 128 bytes, to save space in packets.
 */
export function parseName(name: unknown): string {
  if (typeof name !== 'string' || name === '') {
    throw optionError('name', name, 'Give a string that is not empty.');
  }
  const bytes = Buffer.byteLength(name);
  if (bytes <= nameBytesMax) return name;
  throw optionError('name', name, `Give at most ${nameBytesMax} bytes of UTF-8, not ${bytes}.`);
}

/**
 * Validates tags, and copies them into a new `Map`.
 *
 * @throws FolkmootError `ERR_OPTION` if a value is not a string. `ERR_TAGS_SIZE` if the encoded tags exceed 512 bytes.
 */
export function parseTags(input: unknown): Tags {
  const tags = parseTagTexts(input);
  const bytes = encodeTags(tags).length;
  if (bytes <= metaBytesMax) return tags;
  const message = `The tags take ${bytes} bytes when encoded, ${metaBytesMax} is the most that fits into gossip. Shorten or drop some.`;
  throw new FolkmootError('ERR_TAGS_SIZE', message, { bytes, bytesMax: metaBytesMax });
}

/** Copies tags or tag filters into a new `Map`. The input must be an object or a `Map` of strings. */
export function parseTagTexts(input: unknown): Tags {
  // Copying a promise or another collection would give wrong tags or no tags.
  if (
    !isObject(input) ||
    (!isMap(input) && (Symbol.iterator in input || typeof input['then'] === 'function'))
  ) {
    throw optionError('tags', input, "Give an object or Map of strings, such as { role: 'web' }.");
  }
  const tags = new Map<string, string>();
  for (const [key, value] of isMap(input) ? input : Object.entries(input)) {
    if (typeof key !== 'string' || typeof value !== 'string') {
      throw optionError(`tags.${String(key)}`, value, 'Names and values of tags must be strings.');
    }
    tags.set(key, value);
  }
  return tags;
}

export const parseKeys = listOf(parseKey, `Give a list of at most ${keysMax} keys.`, {
  max: keysMax,
  show: hidden,
});

export function parseCidrs(option: string, texts: unknown): readonly Cidr[] {
  if (!Array.isArray(texts))
    throw optionError(option, texts, "Give a list such as ['10.0.0.0/8'].");
  return texts.map((text: unknown) => {
    const block = typeof text === 'string' ? parseCidr(text) : undefined;
    if (block !== undefined) return block;
    throw optionError(
      option,
      text,
      "Give blocks such as '10.0.0.0/8' or 'fd00::/8'. An IPv4 address needs all four parts, without leading zeros.",
    );
  });
}

/** Parses one key, given as bytes or as base64. */
export function parseKey(option: string, input: unknown): Uint8Array {
  const sizes = `${keySizes.slice(0, -1).join(', ')} or ${keySizes.at(-1)} bytes`;
  const remedy = `Give ${sizes}, or the same in base64.`;
  // Trim the key, because a key that was read from a file ends with a line break.
  const text = typeof input === 'string' ? input.trim() : undefined;
  const bytes = text === undefined ? input : Buffer.from(text, 'base64');
  // Check the base64 by encoding the bytes again, because `Buffer.from` silently skips invalid characters.
  const isText = text === undefined || Buffer.from(text, 'base64').toString('base64') === text;
  if (!isBytes(bytes) || !isText) throw optionError(option, '(hidden)', remedy);
  if (keySizes.includes(bytes.length)) return Uint8Array.from(bytes);
  throw optionError(option, '(hidden)', `${remedy} This one has ${bytes.length}.`);
}

/** Whether an IP address is a wildcard, which stands for all addresses of the machine. */
export function isWildcard(ip: string): boolean {
  return ip === '0.0.0.0' || ip === '::';
}
