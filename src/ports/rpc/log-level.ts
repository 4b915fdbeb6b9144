/** Serf's log levels, from the lowest to the highest. */

export const logLevels = ['TRACE', 'DEBUG', 'INFO', 'WARN', 'ERR'] as const;

export type LogLevel = (typeof logLevels)[number];

/** Parses a level, which is case-insensitive; `undefined` if there is no such level. */
export function parseLogLevel(text: string): LogLevel | undefined {
  const upper = text.toUpperCase();
  return logLevels.find((level) => level === upper);
}

/** Whether a log line of this level is shown, when `least` is the minimum log level. */
export function isShown(level: LogLevel, least: LogLevel): boolean {
  return logLevels.indexOf(level) >= logLevels.indexOf(least);
}
