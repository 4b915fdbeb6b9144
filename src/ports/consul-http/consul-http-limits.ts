/** The limits of the server for Consul's HTTP API. */

export const consulHttpLimits = {
  /** Maximum size of a request body. */
  bodyBytesMax: 65_536,
  /** Maximum number of requests that wait for a change at one time. */
  waitersMax: 20_000,
  /** How long a request waits for a node that does not know its cluster yet. */
  readyMsMax: 2_000,
  connectionsMax: 25_000,
  /** Maximum number of pipelined requests that wait behind another one on a connection. */
  pipelinedMax: 128,
  /** Maximum total size of the bodies that are being received, or that clients have not read yet. */
  heldBytesMax: 128 * 1024 * 1024,
  /** Maximum number of query parameters in a URL. */
  parametersMax: 256,
  /** Maximum size of the URL and the headers of a request. */
  headerBytesMax: 16_384,
  /** How long a client may take to send the URL and the headers. */
  headerMsMax: 10_000,
  /** How long a client may take to send a whole request. */
  requestMsMax: 30_000,
  /** Maximum length of a filter expression in characters. */
  filterLengthMax: 4_096,
  /**
   * Maximum work for the regular expressions of one request, in steps. Compiling counts, and each match counts as the
   * size of the program times the length of the string. A step takes about 50 ns, and at most 1 µs.
   */
  filterStepsMax: 2_000_000,
  /** Maximum unread bytes of a streamed response, such as the log. */
  unreadBytesMax: 1_048_576,
} as const;
