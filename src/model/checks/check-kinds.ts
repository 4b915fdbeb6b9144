/**
 * The table of the kinds of health checks. To add a kind, add a row. The compiler then shows what else to extend: the
 * types (`CheckInput`, `CheckProbe`), the parser (`registry/options/probe-options.ts`) and the runner (`checks/`).
 */

/**
 * Where a check's result comes from: a network connection, a child process, a function on the main thread, or a
 * measurement in the engine's thread. `report` means that nothing is run: other code sets the status.
 */
type CheckSource = 'network' | 'process' | 'main' | 'engine' | 'report';

interface CheckKindRow {
  /** The name of the option that selects this kind of health check, such as `http`. */
  readonly key: string;
  /** The names of further options that are specific to this kind of health check. */
  readonly options: readonly string[];
  readonly source: CheckSource;
}

export const checkKinds = {
  http: {
    key: 'http',
    options: ['method', 'headers', 'body', 'statuses', 'match', 'http2', 'redirects', 'tls'],
    source: 'network',
  },
  tcp: { key: 'tcp', options: ['tls'], source: 'network' },
  grpc: { key: 'grpc', options: ['tls'], source: 'network' },
  script: { key: 'script', options: ['cwd', 'env'], source: 'process' },
  ttl: { key: 'ttlMs', options: [], source: 'report' },
  alias: { key: 'alias', options: [], source: 'report' },
  function: { key: 'run', options: [], source: 'main' },
  'event-loop': { key: 'eventLoop', options: [], source: 'engine' },
} as const satisfies Record<string, CheckKindRow>;

export type CheckKind = keyof typeof checkKinds;

/** The kinds of health checks whose results come from one of the sources `S`. */
export type KindFrom<S extends CheckSource> = {
  [K in CheckKind]: (typeof checkKinds)[K]['source'] extends S ? K : never;
}[CheckKind];

/** Whether the results of a check come from one of `sources`. */
export function isFrom<P extends { readonly kind: CheckKind }, S extends CheckSource>(
  probe: P,
  ...sources: readonly S[]
): probe is Extract<P, { kind: KindFrom<S> }> {
  return sources.some((source) => source === checkKinds[probe.kind].source);
}

/**
 * The header that marks a request from the built-in check of `serve`, or from a gRPC check. The response to the built-in
 * check reports the server's real health, even while the server is draining or in maintenance.
 */
export const ownCheckHeader = 'x-folkmoot-check';
