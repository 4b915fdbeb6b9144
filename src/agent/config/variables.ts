/** Reads environment variables, and warns about unknown ones. Variables that Kubernetes generates get no warning. */

export type Variables = Readonly<Record<string, string | undefined>>;

/** Returns a variable's value, or `undefined` for an empty value. Trims final newlines, which secrets often have. */
export function valueOf(environment: Variables, name: string): string | undefined {
  const text = environment[name]?.replace(/[\r\n]+$/, '') ?? '';
  return text === '' ? undefined : text;
}

export interface KnownVariables {
  /** The prefix of Folkmoot's variables. */
  readonly prefix: string;
  readonly known: readonly string[];
  /** Guesses the correct name of a misspelt variable. `rest` is the misspelt name without the prefix. */
  readonly meant: (rest: string) => string | undefined;
}

/** Warns about each unknown variable that has the prefix, because such a variable is probably misspelt. */
export function withoutEffect(
  environment: Variables,
  { prefix, known, meant }: KnownVariables,
): readonly string[] {
  return Object.entries(environment).flatMap(([name, value = '']) => {
    if (!name.startsWith(prefix) || known.includes(name) || isOfKubernetes(name, value)) return [];
    const other = meant(name.slice(prefix.length));
    const remedy = other === undefined ? '' : ` Did you mean ${other}?`;
    return [`There is no variable ${name}: it has no effect.${remedy}`];
  });
}

/**
 * Whether Kubernetes generated this variable. If a Kubernetes service is named `folkmoot`, Kubernetes sets `FOLKMOOT_…`
 * variables in every container of that namespace.
 */
function isOfKubernetes(name: string, value: string): boolean {
  if (/_SERVICE_(?:HOST|PORT(?:_\w+)?)$/.test(name)) return true;
  if (/_PORT_\d+_(?:TCP|UDP|SCTP)(?:_(?:PROTO|PORT|ADDR))?$/.test(name)) return true;
  return name.endsWith('_PORT') && /^(?:tcp|udp|sctp):/.test(value);
}
