/** Keeps secrets out of logs, errors and the outputs that other members can read. */

/** Removes the credentials, the query values and the fragment of a URL. The URL does not have to be valid. */
export function shownUrl(text: string): string {
  // A password with a special character, such as `/` or `?`, makes a URL invalid. So cut at the last `@`.
  const { protocol, host, pathname, search } = URL.canParse(text) ? new URL(text) : noUrl;
  if (host !== '') return `${protocol}//${host}${pathname}${shownQuery(search)}`;
  const [, path = '', query = ''] =
    /^([^?#]*)([^#]*)/s.exec(text.replace(/^([a-z][\w+.-]*:\/\/)?.*@/is, '$1')) ?? [];
  return `${path}${shownQuery(query)}`;
}

/** Removes the login from the URL of a registry, also one that is mistaken for a setting. The real settings stay. */
export function withoutLogin(url: string): string {
  return url
    .replace(/^(\w+:\/\/)?[^?]*@/, '$1')
    .replaceAll(/([?&]\w*(?:token|password|auth)=|[?&]user=[^&:]*:)[^&]*/gi, '$1…');
}

const noUrl = { protocol: '', host: '', pathname: '', search: '' };

/** Keeps the names of a query. A part without a value can be a token itself, as in `?f81d4fae` or `?c2VjcmV0==`. */
function shownQuery(search: string): string {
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
export function shownAddress(text: string): string {
  if (/^\s*(?:[a-z]+ [a-z]+|[\d.:,; ]+)\s*$/.test(text)) return text;
  const [first = '', ...rest] = text.trim().split(/\s+/);
  const isSetting = /^[^?]*=/.test(first);
  const shown = isSetting ? shownUrl(first.replace(/=.*/, '=…')) : shownUrl(first);
  return rest.length === 0 || isSetting ? shown : `${shown} …`;
}

/** Returns the part of a wrong value that an error may keep. Of a list or an object, only the type is left. */
export function shownValue(value: unknown): unknown {
  if (typeof value === 'string') return shownAddress(value);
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
  if (!URL.canParse(text)) return [];
  const { password, search, searchParams } = new URL(text);
  const sent = search
    .slice(1)
    .split('&')
    .map((part) => part.replace(/^[^=]*=(?=[^=])/, ''));
  return [password, ...sent, ...Array.from(searchParams, ([name, value]) => value || name)];
}

const secretName = /pass|pwd|secret|token|key|auth|credential/i;

/** The secrets among the words of a command: those of URLs, and the values of settings such as `--password`. */
export function secretsOfCommand(args: readonly string[]): readonly string[] {
  // An argument can itself be a command, as after `sh -c`.
  const words = args.flatMap((arg) => arg.match(/(?:[^\s"']+|"[^"]*"|'[^']*')+/g) ?? []);
  return [args, words.map((word) => word.replaceAll(/["']/g, ''))].flatMap((list) =>
    list.flatMap((word, index) => {
      const [, name = '', value = ''] = /^([\w.-]+)[=:] ?(?!\/\/)(.*)$/s.exec(word) ?? [];
      if (secretName.test(name)) return [value];
      const before = list[index - 1] ?? '';
      const isSecret = /^-[\w-]+$/.test(before) && secretName.test(before);
      return isSecret ? [word] : [word, value].flatMap(secretsOfUrl);
    }),
  );
}

/** Only the end of a name counts, because `PWD`, `SSH_AUTH_SOCK` and `TOKEN_FILE` are paths that an output needs. */
const secretVariable = /(?:pass(?:word|wd)?|_pwd|secret|token|keys?|auth)$/i;

/** The secrets that a script inherits. It may need them, but `env` or `set -x` prints them. */
export function secretsOfEnvironment(
  environment: Readonly<Record<string, string | undefined>>,
  prefix = /^/,
): readonly string[] {
  return Object.entries(environment).flatMap(([name, value = '']) => {
    if (!prefix.test(name)) return [];
    // An agent's definitions can have secrets inside.
    const isSecret =
      secretVariable.test(name) ||
      /^FOLKMOOT_(?:SERVICES|CHECKS)$/.test(name) ||
      (/^FOLKMOOT_(?:RETRY_JOIN|EVENT_HANDLERS)$/.test(name) &&
        secretsOfCommand([value]).length > 0);
    return isSecret ? [value.trim()] : [];
  });
}
