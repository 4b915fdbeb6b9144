/**
 * Writes to syslog through a long-running `logger` process. Node.js has no Unix datagram sockets, so Node.js cannot
 * write to `/dev/log` directly.
 */

import { spawn, spawnSync } from 'node:child_process';
import type { ChildProcessByStdio } from 'node:child_process';
import { once } from 'node:events';
import { stat } from 'node:fs/promises';
import type { Writable } from 'node:stream';

import { backOffMs } from '../../utils/back-off.ts';
import { FolkmootError } from '../../model/error.ts';

export interface SyslogOptions {
  /** The syslog facility, such as `LOCAL0` or `DAEMON`. It is case-insensitive. */
  readonly facility: string;
  /** Called with a warning when writing to syslog starts to fail. */
  readonly complain: (text: string) => void;
}

/** The sockets and the command that give access to syslog on this machine. Tests use fakes. */
export interface SyslogSystem {
  /** Possible paths of the syslog socket. The first one that exists is used, as in Go. */
  readonly sockets: readonly string[];
  /** A command that reads `<priority>text` lines from standard input. The argument `--socket=path` is appended. */
  readonly command: readonly [file: string, ...args: string[]];
}

/** The same syslog tag (program name) as Serf's, so that existing syslog rules still match. */
const tag = 'serf';

const priorityFlag = '--prio-prefix';

export const syslogSystem: SyslogSystem = {
  sockets: ['/dev/log', '/var/run/syslog', '/var/run/log'],
  command: [
    'logger',
    priorityFlag,
    `--tag=${tag}`,
    `--id=${process.pid}`,
    '--size=8KiB',
    '--socket-errors=on',
  ],
};

export const syslogLimits = {
  /** Maximum number of characters in the pipe to the `logger` process. Beyond this limit, new lines are dropped. */
  syslogUnreadMax: 256 * 1024,
  /** Maximum number of lines that are queued while `logger` restarts. The oldest are dropped first. */
  syslogWaitingMax: 512,
  /** Initial delay before `logger` is restarted. The delay doubles with each failure. */
  syslogRestartMsMin: 1000,
  syslogRestartMsMax: 30_000,
  /** How long a stopping agent waits for `logger` to send the last lines. */
  syslogCloseMs: 1000,
} as const;

const facilities: ReadonlyMap<string, number> = new Map([
  ...['KERN', 'USER', 'MAIL', 'DAEMON', 'AUTH', 'SYSLOG', 'LPR', 'NEWS', 'UUCP', 'CRON', 'AUTHPRIV']
    .concat('FTP')
    .map((name, code) => [name, code] as const),
  ...Array.from({ length: 8 }, (_, index) => [`LOCAL${index}`, 16 + index] as const),
]);

/** @throws FolkmootError `ERR_OPTION` for an unknown facility. */
export function facilityCode(name: string): number {
  const code = facilities.get(name.toUpperCase());
  if (code !== undefined) return code;
  throw new FolkmootError(
    'ERR_OPTION',
    `Syslog setup failed: there is no facility '${name}' (syslog_facility). ` +
      `Use one of ${[...facilities.keys()].join(', ')}.`,
    { option: 'syslog_facility', value: name },
  );
}

type LoggerProcess = ChildProcessByStdio<Writable, null, null>;

/** @throws FolkmootError `ERR_OPTION` if there is no syslog on this machine. */
export async function syslogSocket(system: SyslogSystem = syslogSystem): Promise<string> {
  const found = await Promise.all(system.sockets.map(exists));
  const socket = system.sockets[found.indexOf(true)];
  if (socket === undefined) {
    throw new FolkmootError(
      'ERR_OPTION',
      `Syslog setup failed: none of ${system.sockets.join(', ')} is there, so there is no syslog on ` +
        'this machine. Start rsyslog or journald, or leave out -syslog (enable_syslog).',
      { option: 'enable_syslog', value: true },
    );
  }
  return socket;
}

/** @throws FolkmootError `ERR_OPTION` for an unknown facility, or if there is no syslog on this machine. */
export async function openSyslog(
  options: SyslogOptions,
  system: SyslogSystem = syslogSystem,
): Promise<Syslog> {
  const facility = facilityCode(options.facility);
  const socket = await syslogSocket(system);
  const command = commandOf(system, socket, options.facility);
  const syslog = new Syslog(facility, options.complain, command);
  try {
    await syslog.start();
  } catch (cause) {
    throw new FolkmootError(
      'ERR_OPTION',
      `Syslog setup failed: the command '${system.command[0]}' cannot be run. Install it (util-linux, ` +
        'bsdutils), or leave out -syslog (enable_syslog).',
      { option: 'enable_syslog', value: true },
      { cause },
    );
  }
  return syslog;
}

/** The `logger` of macOS and BusyBox has only the flags of POSIX. It sends all lines with the same priority. */
function commandOf(
  { command }: SyslogSystem,
  socket: string,
  facility: string,
): SyslogSystem['command'] {
  const [file, first] = command;
  const isPlain =
    first === priorityFlag &&
    spawnSync(file, [priorityFlag, '--version'], { stdio: 'ignore' }).status !== 0;
  return isPlain
    ? [file, '-t', tag, '-p', `${facility.toLowerCase()}.notice`]
    : [...command, `--socket=${socket}`];
}

export class Syslog {
  readonly #facility: number;
  readonly #complain: (text: string) => void;
  readonly #command: SyslogSystem['command'];
  #process: LoggerProcess | undefined;
  #waiting: string[] = [];
  #failures = 0;
  #restart: NodeJS.Timeout | undefined;
  #startedAt = 0;
  #lost = 0;
  #isClosed = false;

  constructor(
    facility: number,
    complain: (text: string) => void,
    command: SyslogSystem['command'],
  ) {
    this.#facility = facility;
    this.#complain = complain;
    this.#command = command;
  }

  /** Starts the `logger` process. Rejects if that command does not exist. */
  async start(): Promise<void> {
    const [file, ...args] = this.#command;
    this.#startedAt = performance.now();
    const child = spawn(file, args, {
      stdio: ['pipe', 'ignore', 'ignore'],
      detached: true, // Ctrl-C must not kill `logger` before `logger` has sent the agent's last lines.
    });
    const started = once(child, 'spawn');
    // Ignore write errors, because the `exit` event reports the failure. After a failed spawn, `stdin` might not exist.
    if (child.pid !== undefined) child.stdin.on('error', () => undefined);
    await started;
    child.unref();
    child.once('exit', () => this.#ended());
    this.#process = child;
    for (const line of this.#waiting) child.stdin.write(line);
    this.#waiting = [];
  }

  /** Sends one line to syslog. `priority` is a severity from 0 to 7. Never throws and never blocks. */
  write(priority: number, text: string): void {
    if (this.#isClosed) return;
    const line = `<${this.#facility * 8 + priority}>${text}\n`;
    const { stdin } = this.#process ?? {};
    if (stdin === undefined) {
      if (this.#waiting.length >= syslogLimits.syslogWaitingMax) this.#waiting.shift();
      this.#waiting.push(line);
    } else if (stdin.writableLength > syslogLimits.syslogUnreadMax) {
      this.#lost += 1;
      if (this.#lost === 1) this.#complain('syslog does not keep up: lines are left out there');
    } else {
      this.#lost = 0;
      stdin.write(line);
    }
  }

  /** Waits until `logger` has sent the last lines. Never rejects. */
  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    clearTimeout(this.#restart);
    const child = this.#process;
    if (child === undefined) return;
    child.ref();
    const timer = setTimeout(() => child.kill('SIGKILL'), syslogLimits.syslogCloseMs);
    const ended = once(child, 'exit');
    child.stdin.end();
    await ended;
    clearTimeout(timer);
  }

  #ended(): void {
    this.#process = undefined;
    if (this.#isClosed) return;
    const { syslogRestartMsMin: firstMs, syslogRestartMsMax: maxMs } = syslogLimits;
    // If `logger` ran for longer than `maxMs`, treat its failure as a new problem and reset the back-off.
    this.#failures = performance.now() - this.#startedAt > maxMs ? 1 : this.#failures + 1;
    if (this.#failures === 1) {
      this.#complain(`'${this.#command[0]}' has ended: syslog gets lines when it runs again`);
    }
    // If the restart fails, call `#ended` again to schedule another attempt.
    const restart = (): void => void this.start().catch(() => this.#ended());
    this.#restart = setTimeout(restart, backOffMs(this.#failures, { firstMs, maxMs })).unref();
  }
}

async function exists(path: string): Promise<boolean> {
  const found = await stat(path).catch(() => undefined);
  return found?.isSocket() ?? false;
}
