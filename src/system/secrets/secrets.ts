/** Keeps secrets out of logs, errors and the outputs that other members can read. */

import { Buffer } from 'node:buffer';

/** Removes the credentials, the query values and the fragment of a URL. The URL does not have to be valid. */
export function redactUrl(text: string): string {
  // A password with a special character, such as `/` or `?`, makes a URL invalid. So cut at the last `@`.
  const { protocol, host, pathname, search } = URL.parse(text) ?? noUrl;
  if (host !== '') return `${protocol}//${host}${pathname}${redactQuery(search)}`;
  const [, path = '', query = ''] =
    /^([^?#]*)([^#]*)/s.exec(text.replace(/^([a-z][\w+.-]*:\/\/)?.*@/is, '$1')) ?? [];
  return `${path}${redactQuery(query)}`;
}

/** Removes the login from the URL of a registry, also one that is mistaken for a setting. The real settings stay. */
export function withoutLogin(url: string): string {
  return url
    .replace(/^(\w+:\/\/)?[^?]*@/, '$1')
    .replaceAll(/([?&]\w*(?:token|password|auth)=|[?&]user=[^&:]*:)[^&]*/gi, '$1…');
}

const noUrl = { protocol: '', host: '', pathname: '', search: '' };

/** Keeps the names of a query. A part without a value can be a token itself, as in `?f81d4fae` or `?c2VjcmV0==`. */
function redactQuery(search: string): string {
  if (search === '') return '';
  const parts = search.slice(1).split('&');
  const names = parts.map((part) => /^[\w.[\]-]+=(?=[^=])/.exec(part)?.[0]);
  const hasNames = names.some((name) => name !== undefined);
  const shown = parts.map((part, index) =>
    hasNames && /^[a-z]{1,8}$/.test(part) ? part : `${names[index] ?? ''}…`,
  );
  return `?${shown.join('&')}`;
}

/**
 * Returns as much of a mistyped address as the user needs to find it. The text might really be a URL, a command or a
 * provider's settings, so the result has no credentials, arguments or values.
 */
export function redactAddress(text: string): string {
  if (/^\s*(?:[a-z]+ [a-z]+|[\d.:,; ]+)\s*$/.test(text)) return text;
  const [first = '', ...rest] = text.trim().split(/\s+/);
  const isSetting = /^[^?]*=/.test(first);
  const shown = isSetting ? redactUrl(first.replace(/=.*/, '=…')) : redactUrl(first);
  return rest.length === 0 || isSetting ? shown : `${shown} …`;
}

/** Returns the part of a wrong value that an error may keep. Of a list or an object, only the type is left. */
export function redactValue(value: unknown): unknown {
  if (typeof value === 'string') return redactAddress(value);
  if (typeof value !== 'object' || value === null) return value;
  return Array.isArray(value) ? [] : {};
}

/** Minimum length of a value that {@link withoutSecrets} removes. A shorter value also occurs in ordinary text. */
const secretLengthMin = 6;

/**
 * Removes secrets from a server's or a program's answer. Error pages and usage messages often repeat the request.
 * `isTail` says that the start of the text was cut off, perhaps in the middle of a secret.
 */
export function withoutSecrets(text: string, secrets: readonly string[], isTail = false): string {
  return [...secrets, ...(isTail ? secrets.map((secret) => overlap(secret, text)) : [])]
    .filter(({ length }) => length >= secretLengthMin)
    .sort((a, b) => b.length - a.length)
    .reduce((rest, secret) => rest.replaceAll(secret, '…'), text);
}

/** The longest end of `secret` with which `text` starts. */
function overlap(secret: string, text: string): string {
  let end = secret;
  while (!text.startsWith(end)) end = end.slice(1);
  return end;
}

/** The password and the query values of a URL, both as they are sent and as a server decodes them. */
export function secretsOfUrl(text: string): readonly string[] {
  const url = URL.parse(text);
  if (url === null) return [];
  const { password, search, searchParams } = url;
  const sent = search
    .slice(1)
    .split('&')
    .map((part) => part.replace(/^[^=]*=(?=[^=])/, ''));
  return [password, ...sent, ...Array.from(searchParams, ([name, value]) => value || name)];
}

/** `--keyspace` and `--author` name no secret, and `--no-auth` takes no value. */
const secretName = /^(?!--no-).*(?:pass|pwd|secret|token|credential|key(?!space)|auth(?!ors?\b))/i;

/** Splits a command line into words, and removes their quotes. */
function wordsOf(line: string): readonly string[] {
  const words = line.match(/(?:[^\s"']+|"[^"]*"|'[^']*')+/g) ?? [];
  return words.map((word) => word.replaceAll(/"([^"]*)"|'([^']*)'/g, '$1$2'));
}

/** A login as curl takes it: `-u me:password`. */
const loginOption = /^(?:-u|-[a-z]*u |--(?:proxy-)?user[ =])[\w.@$\\-]*:(?!\/\/)(.+)$/is;

/** The secrets among the words of a command: those of URLs, and the values of settings such as `--password`. */
export function secretsOfCommand(args: readonly string[]): readonly string[] {
  // An argument can itself be a command, as after `sh -c`.
  return [args, args.flatMap(wordsOf)].flatMap((list) =>
    list.flatMap((word, index) => {
      const [, name = '', value = ''] = /^([\w.-]+)[=:] ?(?!\/\/)(.*)$/s.exec(word) ?? [];
      if (secretName.test(name)) return [value];
      const [option = ''] = /^-[\w-]+$/.exec(list[index - 1] ?? '') ?? [];
      if (secretName.test(option)) return [word];
      const login = loginOption.exec(word) ?? loginOption.exec(`${option} ${word}`);
      return login?.slice(1) ?? [word, value].flatMap(secretsOfUrl);
    }),
  );
}

/** The secrets in a command line for a shell. */
export function secretsOfScript(script: string): readonly string[] {
  return secretsOfCommand(wordsOf(script));
}

type Environment = Readonly<Record<string, string | undefined>>;

const ownSecretVariable =
  /^(?:FOLKMOOT|SERF)_(?:(?:ENCRYPT_|SPARE_)?KEY|RPC_AUTH|(?:HTTP_\w+)?TOKEN)$/;

/** Only the end of a name counts, because `PWD`, `SSH_AUTH_SOCK` and `TOKEN_FILE` are paths that an output needs. */
const secretVariable = /(?:pass(?:word|wd)?|_pwd|secret|token|keys?|auth)$/i;

/** Whether a variable holds an agent's definitions, and these can have secrets inside. */
function mayContainSecrets(name: string, value: string): boolean {
  return (
    /^FOLKMOOT_(?:SERVICES|CHECKS)$/.test(name) ||
    (/^FOLKMOOT_(?:RETRY_JOIN|EVENT_HANDLERS)$/.test(name) && secretsOfScript(value).length > 0)
  );
}

/** The secrets that a script inherits. It may need them, but `env` or `set -x` prints them. */
export function secretsOfEnvironment(environment: Environment): readonly string[] {
  return Object.entries(environment).flatMap(([name, value = '']) => {
    if (ownSecretVariable.test(name) || mayContainSecrets(name, value)) return [value.trim()];
    if (!secretVariable.test(name)) return [];
    // `SORT_KEY=created` is probably no secret, so the word is removed only where it follows the name.
    const isWord = /(?:keys?|auth)$/i.test(name) && /^[a-z_]{6,12}$/.test(value);
    return [isWord ? `${name}=${value}` : value.trim()];
  });
}

/** Removes the agent's own keys and tokens from data that a program may parse, and its definitions as `env` prints them. */
export function withoutOwnSecrets(data: Buffer, environment: Environment): Buffer {
  const secrets = Object.entries(environment).flatMap(([name, value = '']) => {
    if (ownSecretVariable.test(name)) return [value.trim()];
    return mayContainSecrets(name, value) ? [`${name}=${value}`] : [];
  });
  // Latin-1 has one character for each byte, so binary data survives.
  const bytesOf = (text: string): string => Buffer.from(text).toString('latin1');
  const rest = withoutSecrets(data.toString('latin1'), secrets.map(bytesOf));
  return Buffer.from(rest.replaceAll('…', bytesOf('…')), 'latin1');
}
