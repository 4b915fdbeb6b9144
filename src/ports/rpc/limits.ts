/** The limits of the RPC server and its client. */
export const rpcLimits = {
  /** Maximum size of a request header or body. */
  requestBytesMax: 1024 * 1024,
  /** Maximum size of a request header or body before the client has authenticated. */
  strangerBytesMax: 16 * 1024,
  /** Maximum number of tags in the member filter of one request, or in the filter of a query. */
  filterTagsMax: 64,
  /** Maximum total length of the regular expressions in one request. Also the maximum length of an event filter. */
  filterLengthMax: 16_384,
  /** Maximum work for compiling all regular expressions of one request, counted in steps of about 50 ns each. */
  filterCompileStepsMax: 1_000_000,
  /** Maximum number of compiled instructions for each regular expression in a member filter. */
  filterProgramMax: 500,
  /** Maximum size of a response or record, enough for 100,000 members. Beyond this size, the client disconnects. */
  responseBytesMax: 64 * 1024 * 1024,
  /** Maximum total number of list items and map entries (such as members, tag names and tag values) in one response. */
  responseItemsMax: 2_097_152,
  /** Maximum number of connected clients. Further connections are closed. */
  connectionsMax: 4096,
  /** Maximum number of open streams and running queries per connection. A log stream (`monitor`) does not count. */
  streamsPerConnectionMax: 128,
  /** Maximum number of bytes buffered for one slow client. While the buffer is full, stream records are dropped. */
  unsentBytesMax: 1024 * 1024,
  /** Maximum size of a state snapshot, such as a service's instance list, that is sent without a rate limit. */
  promptStateBytesMax: 32 * 1024,
  /**
   * Maximum rate for sending state snapshots larger than `promptStateBytesMax`. A snapshot can list all instances of a
   * large service. Sending a snapshot for each change in a burst would be too expensive.
   */
  stateBytesPerSecondMax: 8 * 1024 * 1024,
  /**
   * Maximum total size of the input and output buffers of all connections. If the total exceeds this size, the server
   * closes the connection with the largest buffers.
   */
  heldBytesMax: 256 * 1024 * 1024,
  /** Maximum number of incoming queries that one client has not yet answered. A further query evicts the oldest. */
  pendingQueriesMax: 1024,
  /**
   * Delay between a query's last answer and its `done` record. When Serf's Go client reads `done`, it drops all answers
   * that are still in its queue. The delay gives the client time to deliver those answers to the application.
   */
  queryQuietMs: 1_000,
  /** How long a registry command waits for the node to become ready. After that, the command is refused. */
  readyWaitMs: 2_000,
  /** Time limit for the handshake and authentication together. Without an auth key, only the handshake counts. */
  handshakeTimeoutMs: 10_000,
  /** Maximum number of wrong auth keys per connection. At this limit, the server closes the connection. */
  wrongKeysMax: 5,
  /** Maximum time that the server waits for a full output buffer to drain. On timeout, the client is disconnected. */
  writeTimeoutMs: 30_000,
  /** Time limit for clients to read the remaining output when the server or the connection closes. */
  closeGraceMs: 1_000,
  /** Idle time before the kernel sends TCP keep-alive probes. Go uses the same value. */
  keepAliveMs: 15_000,
  /** Maximum number of requests that one client may have in flight. Further requests fail with `ERR_OVERLOAD`. */
  requestsWaitingMax: 1024,
  /** Initial delay before a client restarts a stream. Each failure doubles the delay, up to `reconnectDelayMsMax`. */
  reconnectDelayMsMin: 100,
  reconnectDelayMsMax: 5_000,
} as const;

export const reconnectBackOff = {
  firstMs: rpcLimits.reconnectDelayMsMin,
  maxMs: rpcLimits.reconnectDelayMsMax,
};
