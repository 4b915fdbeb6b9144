/** The limits and intervals of metrics. */

export const metricLimits = {
  /** Maximum number of lines that wait to be sent. Further lines are dropped, as in Serf. */
  linesWaitingMax: 4096,
  /** Maximum size of a packet to statsd. */
  packetBytesMax: 1400,
  /** Maximum number of bytes that wait for statsite to read them. Beyond this limit, new lines are dropped. */
  statsiteUnsentBytesMax: 1024 * 1024,
  /**
   * Maximum number of distinct metric names per time interval. It is needed because a metric name can contain the name
   * of any user event.
   */
  metricNamesMax: 4096,
  /** Maximum number of time intervals whose metrics are kept in memory for printing. */
  intervalsMax: 6,
} as const;

export const metricTimes = {
  intervalMs: 10_000,
  /** How long lines are gathered before they are sent together. */
  flushMs: 100,
  /** Delay before reconnecting to a metrics server. */
  retryMs: 5_000,
  /** A repeated connection failure is logged only if the connection had worked for at least this long. */
  complainAgainMs: 60_000,
  /** Timeouts for connecting, and for sending the last lines at shutdown. */
  connectMs: 5_000,
  closeMs: 500,
} as const;
