/** The limits of the server for Consul's HTTP API. */

/** The fixed limits of the server for Consul's HTTP API. */
export const consulHttpLimits = {
  /** Maximum size of a request body. */
  bodyBytesMax: 65_536,
  /** Maximum number of concurrent requests that wait for a change. */
  waitersMax: 20_000,
  /** Maximum time that a request waits while the node is starting and does not know its cluster yet. */
  readyMsMax: 2_000,
  connectionsMax: 25_000,
  /** Maximum number of pipelined requests that may be queued on one connection. */
  pipelinedMax: 128,
  /** Maximum total memory for HTTP bodies: requests being received, and responses that clients have not read yet. */
  heldBytesMax: 128 * 1024 * 1024,
  /** Maximum number of query parameters in a URL. */
  parametersMax: 256,
  /** Maximum size of the URL and the headers of a request. */
  headerBytesMax: 16_384,
  /** Maximum time for a client to send the URL and the headers. */
  headerMsMax: 10_000,
  /** Maximum time for a client to send a whole request. */
  requestMsMax: 30_000,
  /** Maximum length of a filter expression in characters. */
  filterLengthMax: 4_096,
  /**
   * Maximum work for the regular expressions of one request, counted in steps. A step takes about 50 ns (at most 1 µs).
   * Compilation also costs steps. One match costs (size of the compiled expression) × (length of the string) steps.
   */
  filterStepsMax: 2_000_000,
  /** Maximum number of bytes that are buffered for a slow client of a streamed response, such as the log. */
  unreadBytesMax: 1_048_576,
} as const;
