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

/** What pino sets on a destination with the symbol `pino.metadata`, before it writes a line. */
interface Metadata {
  readonly lastLevel: keyof typeof levels;
  readonly lastTime: string;
  readonly lastObj: Readonly<Record<string, unknown>>;
  readonly lastMsg: string;
}

/** Creates a pino logger that passes on each entry both as a record and as a line of JSON. */
function createLogger(
  now: () => number,
  write: (record: LogRecord, json: string) => void,
): NodeLogger {
  const destination = {
    [Symbol.for('pino.metadata')]: true,
    write(this: Metadata, json: string): void {
      const { lastLevel, lastTime, lastObj, lastMsg } = this;
      write(logRecord(levels[lastLevel], Number(lastTime), lastObj, lastMsg), json);
    },
  };
  const timestamp = (): string => `,"time":${now()}`;
  const logger = pino(
    { level: 'debug', timestamp, formatters: { log: withoutClashes } },
    destination,
  );
  return byLevel((level) => logger[level].bind(logger));
}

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
    this.logger = createLogger(options.now, (record, json) => this.#write(record, json));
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

  release(): void {
    this.#gate.open();
  }

  async close(): Promise<void> {
    this.#ring.close();
    await this.#syslog?.close();
  }

  #write(record: LogRecord, json: string): void {
    const { level } = record;
    const line = serfLine(record, { colour: false });
    // The ring buffer stores lines of every level, because each `monitor` client chooses its own level.
    this.#ring.push(level, line);
    if (!isShown(level, this.#level)) return;
    const isJson = this.#options.format === 'json';
    this.#gate.write(isJson ? json : `${this.#consoleLine(record, line)}\n`);
    this.#syslog?.write(syslogPriorities[level], messageOf(record));
  }

  #consoleLine(record: LogRecord, plain: string): string {
    if (this.#options.format === 'journald') return journaldLine(record);
    return `${indent}${this.#options.isTerminal ? serfLine(record, { colour: true }) : plain}`;
  }
}
