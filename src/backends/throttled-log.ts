/** Logs a repeated message at most once per minute. The log field `unsaid` is the number of suppressed repeats. */

import { LogThrottle } from '../core/log-throttle.ts';
import type { NodeLogger } from '../node/logger.ts';

/** Wraps a logger to suppress repeats. Entries are repeats if they have the same message and the same `reason`. */
export function throttledLog(log: NodeLogger, now: () => number): NodeLogger {
  const throttle = new LogThrottle();
  const at = (level: keyof NodeLogger) => {
    return (fields: object, text: string): void => {
      const reason = 'reason' in fields ? String(fields.reason) : '';
      const suppressed = throttle.suppressed(`${text} ${reason}`, now());
      if (suppressed !== undefined)
        log[level](suppressed === 0 ? fields : { ...fields, unsaid: suppressed }, text);
    };
  };
  return { debug: at('debug'), info: at('info'), warn: at('warn'), error: at('error') };
}
