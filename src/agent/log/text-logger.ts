/** A logger that writes lines in the agent's text format, for a command that has no agent's log. */

import { byLevel } from '../../node/logger.ts';
import type { NodeLogger } from '../../node/logger.ts';
import { isShown } from '../../ports/rpc/log-level.ts';
import { logRecord, serfLine } from './log-record.ts';

/** Serf's names for the levels of a logger. */
const levels = { debug: 'DEBUG', info: 'INFO', warn: 'WARN', error: 'ERR' } as const;

/** Writes each entry of the level `least` or a higher one as one line. */
export function textLogger(
  least: keyof NodeLogger,
  destination: { write(line: string): void },
  format: { readonly colour: boolean },
): NodeLogger {
  return byLevel((level) => (fields, text) => {
    if (!isShown(levels[level], levels[least])) return;
    const record = logRecord(levels[level], Date.now(), { ...fields }, text);
    destination.write(`${serfLine(record, format)}\n`);
  });
}
