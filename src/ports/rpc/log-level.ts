/** Serf's log levels, from the lowest to the highest. */

export const logLevels = ['TRACE', 'DEBUG', 'INFO', 'WARN', 'ERR'] as const;

/** Serf's log levels, from the most verbose to the least. */
export type LogLevel = (typeof logLevels)[number];

/** Parses the name of a log level, ignoring letter case. Returns `undefined` for an unknown name. */
export function parseLogLevel(text: string): LogLevel | undefined {
  const upper = text.toUpperCase();
  return logLevels.find((level) => level === upper);
}

/** Whether to show a log line of this `level`. `least` is the lowest level that is shown. */
export function isShown(level: LogLevel, least: LogLevel): boolean {
  return logLevels.indexOf(level) >= logLevels.indexOf(least);
}
