/** The log of an agent. It goes to the console, to syslog, and to a ring buffer that `folkmoot monitor` reads. */

import pino from 'pino';
import type { Observable } from 'rxjs';

import { byLevel, withoutClashes } from '../../node/logger.ts';
import type { NodeLogger } from '../../node/logger.ts';
import type { LogLevel } from '../../ports/rpc/log-level.ts';
import { isShown } from '../../ports/rpc/log-level.ts';
import type { AgentLog, AgentLogOptions } from '../agent-parts.ts';
import { LogGate } from './log-gate.ts';
import type { LogRecord } from './log-record.ts';
import { journaldLine, logRecord, messageOf, serfLine, syslogPriorities } from './log-record.ts';
import { LogRing } from './log-ring.ts';
import type { Syslog, SyslogSystem } from './syslog.ts';
import { openSyslog } from './syslog.ts';

/** @throws FolkmootError `ERR_OPTION` if syslog is enabled but not available. */
export async function openAgentLog(
  options: AgentLogOptions,
  system?: SyslogSystem,
): Promise<AgentLog> {
  const log = new RunningLog(options);
  if (options.syslogFacility !== undefined) await log.openSyslog(options.syslogFacility, system);
  return log;
}

/** Serf's names for pino's levels. */
const levels = { 20: 'DEBUG', 30: 'INFO', 40: 'WARN', 50: 'ERR' } as const;

/** The indent of log lines on the console. As in Serf, only the `==>` status messages start in the first column. */
const indent = '    ';

class RunningLog implements AgentLog {
  readonly logger: NodeLogger;
  readonly #options: AgentLogOptions;
  readonly #gate: LogGate;
  readonly #ring = new LogRing();
  #level: LogLevel;
  #syslog: Syslog | undefined;

  constructor(options: AgentLogOptions) {
    this.#options = options;
    this.#level = options.level;
    this.#gate = new LogGate(options.out);
    this.logger = this.#createLogger();
  }

  async openSyslog(facility: string, system: SyslogSystem | undefined): Promise<void> {
    const complain = (text: string): void => this.logger.warn({ component: 'agent' }, text);
    this.#syslog = await openSyslog({ facility, complain }, system);
  }

  monitor(level: LogLevel): Observable<string> {
    return this.#ring.watch(level);
  }

  setLevel(level: LogLevel): void {
    this.#level = level;
  }

  setLastingError(text: string | undefined): void {
    this.#ring.unpin();
    if (text === undefined) return;
    this.#ring.pinNext();
    this.logger.error({ component: 'agent' }, text);
  }

  release(): void {
    this.#gate.open();
  }

  async close(): Promise<void> {
    this.#ring.close();
    await this.#syslog?.close();
  }

  #createLogger(): NodeLogger {
    const { now, format } = this.#options;
    const logger: pino.Logger = pino(
      {
        level: 'debug',
        timestamp: () => `,"time":${now()}`,
        formatters: { log: withoutClashes },
        hooks: {
          // A destination would get each entry as JSON, which most agents never print.
          logMethod: (entry, writeJson, number) => {
            // The casts are safe, because callers see only a `NodeLogger`.
            const level = levels[number as keyof typeof levels];
            this.#writeText(
              logRecord(level, now(), entry[0] as Record<string, unknown>, entry[1] as string),
            );
            if (format === 'json' && isShown(level, this.#level)) writeJson.apply(logger, entry);
          },
        },
      },
      this.#gate,
    );
    return byLevel((level) => logger[level].bind(logger));
  }

  #writeText(record: LogRecord): void {
    const { level } = record;
    const line = serfLine(record, { colour: false });
    // The ring buffer stores lines of every level, because each `monitor` client chooses its own level.
    this.#ring.push(level, line);
    if (!isShown(level, this.#level)) return;
    if (this.#options.format !== 'json') this.#gate.write(`${this.#consoleLine(record, line)}\n`);
    this.#syslog?.write(syslogPriorities[level], messageOf(record));
  }

  #consoleLine(record: LogRecord, plain: string): string {
    if (this.#options.format === 'journald') return journaldLine(record);
    return `${indent}${this.#options.isTerminal ? serfLine(record, { colour: true }) : plain}`;
  }
}
