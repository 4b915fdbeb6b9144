/** Changes and lists the encryption keys of all members, using Serf's internal queries. */

import type { ErrorRecord } from '../../model/error.ts';
import type { QueryOutcome } from './query-summary.ts';
import type { QueryScope } from '../scopes.ts';
import { internalQueries } from './internal-query-names.ts';
import type { KeyOperation, KeyReport } from './keyring.ts';
import type { Queries } from './queries.ts';

const names: Readonly<Record<KeyOperation, string>> = {
  install: internalQueries.installKey,
  use: internalQueries.useKey,
  remove: internalQueries.removeKey,
  list: internalQueries.listKeys,
};

/** Asks every member to run a key operation and collects the responses. */
export function runKeyOperation(
  ctx: QueryScope,
  queries: Queries,
  request: {
    readonly operation: KeyOperation;
    readonly key: Uint8Array;
    readonly relayFactor: number;
  },
  onDone: (report: KeyReport) => void,
): number | ErrorRecord {
  const { operation, key, relayFactor } = request;
  const gathered = new Gathered();
  return queries.ask(
    ctx,
    {
      name: names[operation],
      payload: ctx.codec.encodeSerf({ kind: 'key-request', key }),
      filters: [],
      requestAck: false,
      relayFactor,
      timeoutMs: undefined,
    },
    {
      onAck: () => {},
      onResponse: (from, payload) => gathered.add(ctx, from, payload),
      onDone: (summary) => onDone(gathered.report(operation, summary)),
    },
  );
}

class Gathered {
  readonly #messages = new Map<string, string>();
  readonly #keys = new Map<string, number>();
  readonly #primaryKeys = new Map<string, number>();
  readonly #startedWith = new Map<string, boolean>();
  readonly #truncated: string[] = [];
  #errors = 0;

  add(ctx: QueryScope, from: string, payload: Uint8Array): void {
    const decoded = ctx.codec.decodeSerf(payload);
    if (!decoded.ok || decoded.value.kind !== 'key-response') {
      this.#errors += 1;
      this.#messages.set(from, 'sent an answer that cannot be read');
      return;
    }
    const { result, message, keys, primaryKey, wasStartedWith } = decoded.value;
    if (message !== '') this.#messages.set(from, message);
    if (!result) this.#errors += 1;
    else if (message !== '') this.#truncated.push(from);
    for (const key of keys ?? []) count(this.#keys, key);
    if (primaryKey !== '') count(this.#primaryKeys, primaryKey);
    if (wasStartedWith !== undefined) this.#startedWith.set(from, wasStartedWith);
  }

  report(operation: KeyOperation, summary: QueryOutcome): KeyReport {
    const answered = new Set(summary.responses);
    return {
      kind: 'keys',
      operation,
      nodes: summary.expected.length,
      responses: summary.responses.length,
      errors: this.#errors,
      messages: this.#messages,
      keys: this.#keys,
      primaryKeys: this.#primaryKeys,
      ...(this.#startedWith.size > 0 && { startedWith: this.#startedWith }),
      silent: summary.expected.filter((name) => !answered.has(name)),
      truncated: this.#truncated,
    };
  }
}

function count(counts: Map<string, number>, key: string): void {
  counts.set(key, (counts.get(key) ?? 0) + 1);
}
