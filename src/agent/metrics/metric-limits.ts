export const metricLimits = {
  /** Maximum number of lines that wait to be sent. Further lines are dropped, as in Serf. */
  linesWaitingMax: 4096,
  /** Maximum size of a packet to statsd. */
  packetBytesMax: 1400,
  /** Maximum number of unsent bytes on the connection to statsite. Beyond this limit, new lines are dropped. */
  statsiteUnsentBytesMax: 1024 * 1024,
  /** Maximum number of metric names per time interval. The limit is needed because each event name adds a metric. */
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
  /** The time after a reconnect during which failures are not logged. The very first failure is always logged. */
  complainAgainMs: 60_000,
  /** `connectMs` is the timeout for connecting. `closeMs` is the timeout for sending the last lines at shutdown. */
  connectMs: 5_000,
  closeMs: 500,
} as const;
