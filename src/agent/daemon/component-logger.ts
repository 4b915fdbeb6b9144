/** A logger that adds the name of a component to each line. */

import type { NodeLogger } from '../../node/logger.ts';

export function componentLogger(logger: NodeLogger, component: string): NodeLogger {
  return {
    debug: (fields, text) => logger.debug({ component, ...fields }, text),
    info: (fields, text) => logger.info({ component, ...fields }, text),
    warn: (fields, text) => logger.warn({ component, ...fields }, text),
    error: (fields, text) => logger.error({ component, ...fields }, text),
  };
}
