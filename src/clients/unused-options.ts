/** Warns of options that a client accepts but does not use. A program may give one object to several clients. */

/** The options of look-ups and of the other clients. An agent passes unknown options on to Node, which ignores them. */
const foreign = [
  'connectionsMax',
  'loadBalancer',
  'others',
  'pool',
  'replayBytesMax',
  'requestsMax',
  'retryNonIdempotent',
  'settleMs',
];

/** A program may create a client for each request, so each warning is given once per registry. */
const warned = new WeakMap<object, Set<string>>();

export function missingKey(given: { strategy?: unknown; rendezvousKey?: unknown }): string[] {
  if (given.strategy !== 'rendezvous' || given.rendezvousKey !== undefined) return [];
  return ["The strategy 'rendezvous' has no effect without the option rendezvousKey."];
}

export function unusedByAgent(given: object): string[] {
  const has = (name: string): boolean => Reflect.get(given, name) !== undefined;
  const unused = (name: string, remedy: string): string[] =>
    has(name) ? [`An agent does not use the option ${name}. ${remedy}`] : [];
  return [
    // Beside a certificate, `key` is the private key for TLS.
    ...(has('cert') ? [] : unused('key', 'To choose an instance by a key, give rendezvousKey.')),
    ...unused('tag', 'Put the tag into the host name, as in v2.log.service.folkmoot.'),
    ...foreign.flatMap((name) => unused(name, 'It belongs to another client of Folkmoot.')),
  ];
}

export function warnOnce(registry: object, message: string, code = 'FOLKMOOT_UNUSED_OPTION'): void {
  const messages = warned.get(registry) ?? new Set<string>();
  if (messages.has(message)) return;
  warned.set(registry, messages.add(message));
  process.emitWarning(message, { type: 'FolkmootWarning', code });
}
