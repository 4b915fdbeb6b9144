/** The limits of the RPC port. */

export const rpcLimits = {
  /** Size of a request header or body. */
  requestBytesMax: 1024 * 1024,
  /** Size of a request header or body before the client has authenticated. */
  strangerBytesMax: 16 * 1024,
  /** Tags in the member filter of one request, or in the filter of a query. */
  filterTagsMax: 64,
  /** Total length of the regular expressions of one request, and length of a stream's event filter. */
  filterLengthMax: 16_384,
  /** Work of compiling all regular expressions of one request, in steps of about 50 ns. */
  filterCompileStepsMax: 1_000_000,
  /** Instructions in the compiled program of each regular expression in a member filter. */
  filterProgramMax: 500,
  /**
   * Size of a response or record. The client closes the connection if one is larger. This is enough for 100,000
   * members.
   */
  responseBytesMax: 64 * 1024 * 1024,
  /** Items in the lists and maps of one response: members, and the names and values of their tags. */
  responseItemsMax: 2_097_152,
  /** Clients connected at once. Further connections are closed. */
  connectionsMax: 4096,
  /** Streams and queries in progress on one connection. A monitor does not count. */
  streamsPerConnectionMax: 128,
  /** Bytes buffered on one connection for a client that does not read. Beyond this, records are dropped. */
  unsentBytesMax: 1024 * 1024,
  /** States up to this size, such as the instances of a watched service, are sent without a pause. */
  promptStateBytesMax: 32 * 1024,
  /**
   * Rate at which larger states are sent. Without it, a burst of changes would encode the whole service again for each
   * change.
   */
  stateBytesPerSecondMax: 8 * 1024 * 1024,
  /**
   * Bytes buffered on all connections, in both directions. Beyond this, the connection with the largest buffers is
   * closed.
   */
  heldBytesMax: 256 * 1024 * 1024,
  /**
   * Queries that were sent to a connection and can still be answered. Beyond this, the oldest can
   * no longer be answered.
   */
  pendingQueriesMax: 1024,
  /**
   * Delay between the last answer to a query and its `done` record, if all members answer before the deadline. The Go
   * client drops undelivered answers when it receives `done`, so it needs this time.
   */
  queryQuietMs: 1_000,
  /** How long a command about services waits for a node that is not ready. Then it is refused. */
  readyWaitMs: 2_000,
  /** Time limit for the handshake, and for authentication if there is an auth key. */
  handshakeTimeoutMs: 10_000,
  /**
   * Wrong auth keys on one connection. Each is answered with an error; after the last one, the
   * connection is closed.
   */
  wrongKeysMax: 5,
  /** How long a client may take to read a response that blocks the next request. */
  writeTimeoutMs: 30_000,
  /** How long clients may take to read the last data when the server or the connection ends. */
  closeGraceMs: 1_000,
  /** Idle time after which the kernel checks whether the other end is still there, as in Go. */
  keepAliveMs: 15_000,
  /** Requests of one client that wait for their responses. */
  requestsWaitingMax: 1024,
  /** Delay before a client tries to restart a stream. It doubles after each failure, up to the maximum. */
  reconnectDelayMsMin: 100,
  reconnectDelayMsMax: 5_000,
} as const;

export const reconnectBackOff = {
  firstMs: rpcLimits.reconnectDelayMsMin,
  maxMs: rpcLimits.reconnectDelayMsMax,
};
