/** The limits of the RPC port. */

export const rpcLimits = {
  /** Maximum size of a request header or body. */
  requestBytesMax: 1024 * 1024,
  /** Maximum size of a request header or body before the client has authenticated. */
  strangerBytesMax: 16 * 1024,
  /** Maximum number of tags in the member filter of one request, or in the filter of a query. */
  filterTagsMax: 64,
  /** Maximum total length of the regular expressions in one request. Also the maximum length of an event filter. */
  filterLengthMax: 16_384,
  /** Maximum work for compiling all regular expressions of one request, in steps of about 50 ns. */
  filterCompileStepsMax: 1_000_000,
  /** Maximum number of compiled instructions for each regular expression in a member filter. */
  filterProgramMax: 500,
  /**
   * Maximum size of a response or record, enough for 100,000 members. The client closes the connection if it receives a
   * larger one.
   */
  responseBytesMax: 64 * 1024 * 1024,
  /** Maximum number of list and map items in one response. Members, tag names and tag values all count. */
  responseItemsMax: 2_097_152,
  /** Maximum number of connected clients. Further connections are closed. */
  connectionsMax: 4096,
  /** Maximum number of streams and queries in progress on one connection. A log monitor does not count. */
  streamsPerConnectionMax: 128,
  /** Maximum number of bytes buffered for one client that does not read. Beyond this, records are dropped. */
  unsentBytesMax: 1024 * 1024,
  /** Maximum size of a state snapshot, such as a watched service's instances, that is sent without a rate limit. */
  promptStateBytesMax: 32 * 1024,
  /**
   * Maximum rate for sending state snapshots larger than `promptStateBytesMax`. Without this limit, each change in a
   * burst would encode the whole service again.
   */
  stateBytesPerSecondMax: 8 * 1024 * 1024,
  /**
   * Maximum number of bytes buffered on all connections, in both directions. Beyond this, the connection with the
   * largest buffers is closed.
   */
  heldBytesMax: 256 * 1024 * 1024,
  /** Maximum number of Serf queries that are kept for one client to answer. Beyond this, the oldest is dropped. */
  pendingQueriesMax: 1024,
  /**
   * Delay between the last answer to a query and its `done` record, if all members answer before the deadline. The Go
   * client needs this delay, because it drops undelivered answers when it receives `done`.
   */
  queryQuietMs: 1_000,
  /** How long a command about services waits for the node to become ready. After that, the command is refused. */
  readyWaitMs: 2_000,
  /** Time limit for the handshake, and for authentication if there is an auth key. */
  handshakeTimeoutMs: 10_000,
  /** Maximum number of wrong auth keys on one connection. Each gets an error, and the last closes the connection. */
  wrongKeysMax: 5,
  /** Maximum time that a client may take to read a response while that response blocks its next request. */
  writeTimeoutMs: 30_000,
  /** Time limit for clients to read the remaining output when the server or the connection closes. */
  closeGraceMs: 1_000,
  /** Idle time before the kernel sends TCP keep-alive probes. Go uses the same value. */
  keepAliveMs: 15_000,
  /** Maximum number of one client's requests that are waiting for a response. */
  requestsWaitingMax: 1024,
  /** First delay before a client restarts a stream. It doubles after each failure, up to `reconnectDelayMsMax`. */
  reconnectDelayMsMin: 100,
  reconnectDelayMsMax: 5_000,
} as const;

export const reconnectBackOff = {
  firstMs: rpcLimits.reconnectDelayMsMin,
  maxMs: rpcLimits.reconnectDelayMsMax,
};
