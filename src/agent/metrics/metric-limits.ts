/** The limits and intervals of metrics. */

export const metricLimits = {
  /** Maximum number of lines that wait to be sent. Further lines are dropped, as in Serf. */
  linesWaitingMax: 4096,
  /** Maximum size of a packet to statsd. */
  packetBytesMax: 1400,
  /** Maximum number of bytes that statsite has not read yet. Beyond this, new lines are dropped. */
  statsiteUnsentBytesMax: 1024 * 1024,
  /** Maximum number of metric names in one interval. Names include event names, which any member can choose. */
  metricNamesMax: 4096,
  /** Maximum number of intervals that are kept for a dump. */
  intervalsMax: 6,
} as const;

export const metricTimes = {
  intervalMs: 10_000,
  /** How long lines are gathered before they are sent together. */
  flushMs: 100,
  /** Delay before reconnecting to a sink. */
  retryMs: 5_000,
  /** If a connection has worked for this long, its next failure is logged again. */
  complainAgainMs: 60_000,
  /** Timeouts for connecting, and for sending the last lines at shutdown. */
  connectMs: 5_000,
  closeMs: 500,
} as const;
