/** Logs what may repeat at each renewal or reconnection once a minute, with the number of repeats as `unsaid`. */

import { LogThrottle } from '../core/log-throttle.ts';
import type { NodeLogger } from '../node/logger.ts';

/** Lines with the same text and `reason` are repeats of each other. */
export function throttledLog(log: NodeLogger, now: () => number): NodeLogger {
  const throttle = new LogThrottle();
  const at = (level: keyof NodeLogger) => {
    return (fields: object, text: string): void => {
      const reason = 'reason' in fields ? String(fields.reason) : '';
      const unsaid = throttle.suppressed(`${text} ${reason}`, now());
      if (unsaid !== undefined) log[level](unsaid === 0 ? fields : { ...fields, unsaid }, text);
    };
  };
  return { debug: at('debug'), info: at('info'), warn: at('warn'), error: at('error') };
}
