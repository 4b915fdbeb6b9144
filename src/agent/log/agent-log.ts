/** The log of an agent. It goes to the console, to syslog, and to a ring buffer that `folkmoot monitor` reads. */

import type Pino from 'pino';
import type { Observable } from 'rxjs';

import { distinctFields } from '../../node/logger.ts';
import type { NodeLogger } from '../../node/logger.ts';
import type { LogLevel } from '../../ports/rpc/log-level.ts';
import { isShown } from '../../ports/rpc/log-level.ts';
import type { AgentLog, AgentLogOptions } from '../agent-parts.ts';
import { fieldsInKeys, inKeys } from '../config/in-keys.ts';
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
  // Only the JSON format needs pino, which takes time to load and stays in memory.
  const pino = options.format === 'json' ? (await import('pino')).default : undefined;
  const log = new RunningLog(options, pino);
  if (options.syslogFacility !== undefined) await log.openSyslog(options.syslogFacility, system);
  return log;
}

type NodeLevel = keyof NodeLogger;

const levels = {
  debug: 'DEBUG',
  info: 'INFO',
  warn: 'WARN',
  error: 'ERR',
} as const satisfies Record<NodeLevel, LogLevel>;

/** The indent of log lines on the console. As in Serf, only the `==>` status messages start in the first column. */
const indent = '    ';

class RunningLog implements AgentLog {
  readonly logger: NodeLogger;
  readonly #options: AgentLogOptions;
  readonly #gate: LogGate;
  readonly #json: NodeLogger | undefined;
  readonly #ring = new LogRing();
  #level: LogLevel;
  #syslog: Syslog | undefined;

  constructor(options: AgentLogOptions, pino: typeof Pino | undefined) {
    this.#options = options;
    this.#level = options.level;
    this.#gate = new LogGate(options.out);
    const timestamp = (): string => `,"time":${options.now()}`;
    const destination = { write: (line: string) => this.#gate.write(line) };
    this.#json = pino && distinctFields(pino({ level: 'trace', timestamp }, destination));
    const of =
      (level: NodeLevel) =>
      (fields: object, text: string): void =>
        this.#write(level, fields, text);
    // Warnings and errors mention the API's option names. Replace those names with the agent's configuration keys.
    const withKeys =
      (level: NodeLevel) =>
      (fields: object, text: string): void =>
        this.#write(level, fieldsInKeys(fields), inKeys(text));
    this.logger = {
      debug: of('debug'),
      info: of('info'),
      warn: withKeys('warn'),
      error: withKeys('error'),
    };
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

  #write(nodeLevel: NodeLevel, fields: object, text: string): void {
    const level = levels[nodeLevel];
    const record = logRecord(level, this.#options.now(), fields as Record<string, unknown>, text);
    const line = serfLine(record, { colour: false });
    // The ring buffer stores lines of every level, because each `monitor` client chooses its own level.
    this.#ring.push(level, line);
    if (!isShown(level, this.#level)) return;
    if (this.#json !== undefined) this.#json[nodeLevel](fields, text);
    else this.#gate.write(`${this.#consoleLine(record, line)}\n`);
    this.#syslog?.write(syslogPriorities[level], messageOf(record));
  }

  #consoleLine(record: LogRecord, plain: string): string {
    if (this.#options.format === 'journald') return journaldLine(record);
    return `${indent}${this.#options.isTerminal ? serfLine(record, { colour: true }) : plain}`;
  }
}
