/**
 * The query that asks the members which instances their clients avoid. It is a `_serf_ping` with a payload, because
 * that is the only query which Serf's agents pass on without a log line and without a handler.
 */

export const callersQuery = {
  name: '_serf_ping',
  payload: Uint8Array.from('callers', (letter) => letter.codePointAt(0) ?? 0),
} as const;

interface NamedQuery {
  readonly name: string;
  readonly payload: Uint8Array | null;
}

export function isCallersQuery({ name, payload }: NamedQuery): boolean {
  return (
    name === callersQuery.name &&
    payload?.length === callersQuery.payload.length &&
    payload.every((byte, at) => byte === callersQuery.payload[at])
  );
}
