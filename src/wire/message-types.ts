/** The type bytes at the start of messages. */

export const messageTypes = {
  ping: 0,
  indirectPing: 1,
  ack: 2,
  suspect: 3,
  alive: 4,
  dead: 5,
  pushPull: 6,
  compound: 7,
  user: 8,
  compress: 9,
  encrypt: 10,
  nack: 11,
  checksum: 12,
  error: 13,
  label: 244,
} as const;

/** The message types of Serf, which travel inside memberlist's user messages. */
export const serfTypes = {
  leaveIntent: 0,
  joinIntent: 1,
  pushPull: 2,
  userEvent: 3,
  query: 4,
  queryResponse: 5,
  conflictResponse: 6,
  keyRequest: 7,
  keyResponse: 8,
  relay: 9,
  /** Messages that replicate the service catalogue. This Folkmoot extension is never sent to Serf agents. */
  catalogue: 200,
  /** A Folkmoot extension: one node reports that another node refuses connections. */
  refusalReport: 201,
} as const;

/** The kinds of catalogue messages. The kind is the byte after Serf's type byte. */
export const catalogueTypes = {
  deltas: 0,
  digest: 1,
  notice: 2,
  pull: 3,
  outputsRequest: 4,
  outputsReply: 5,
} as const;

const keyQueryNames: ReadonlySet<string> = new Set([
  '_serf_install-key',
  '_serf_use-key',
  '_serf_remove-key',
]);

/** Whether a query with this name carries an encryption key. Such a query crashes Serf agents if it has no payload. */
export function isKeyQuery(name: string): boolean {
  return keyQueryNames.has(name);
}
