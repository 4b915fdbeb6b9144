/** Syslog by the system's `logger`, which sends by UDP here so that we can see what it sends. */

import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';

import type { AgentLogOptions } from '../../../src/agent/agent-parts.ts';
import { openAgentLog } from '../../../src/agent/log/agent-log.ts';
import { syslogSystem } from '../../../src/agent/log/syslog.ts';
import type { SyslogSystem } from '../../../src/agent/log/syslog.ts';
import { Child } from '../../support/processes/child.ts';
import { hasPriorityLogger } from '../../support/machine/host.ts';
import { makeFolder, removeFolder } from '../../support/machine/temporary-folder.ts';
import { waitFor } from '../../support/results/wait-for.ts';

const options: AgentLogOptions = {
  level: 'INFO',
  format: 'serf',
  out: () => undefined,
  isTerminal: false,
  syslogFacility: 'local0',
  now: Date.now,
};

/** A machine with a socket where `/dev/log` would be, and a directory. */
class Machine implements AsyncDisposable {
  readonly path: string;
  readonly socket: string;
  readonly #server = createServer();

  constructor(path: string) {
    this.path = path;
    this.socket = join(path, 'log');
  }

  async open(): Promise<this> {
    this.#server.listen(this.socket);
    await once(this.#server, 'listening');
    return this;
  }

  /** What takes the lines is this script. */
  system(script: string): SyslogSystem {
    return { sockets: [this.socket], command: ['/bin/sh', '-c', script, 'sh', this.path] };
  }

  lines(): Promise<readonly string[]> {
    return readFile(join(this.path, 'out'), 'utf8').then(
      (text) => text.split('\n').slice(0, -1),
      () => [],
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#server.close();
    await removeFolder(this.path);
  }
}

async function machine(): Promise<Machine> {
  return new Machine(makeFolder()).open();
}

const listener = fileURLToPath(new URL('../../support/commands/syslog-socket.pl', import.meta.url));

describe('syslog', () => {
  it.runIf(hasPriorityLogger)(
    'gets lines at its socket, with the configured facility',
    async () => {
      await using at = await machine();
      const path = join(at.path, 'dev-log');
      await using daemon = new Child({ command: 'perl', args: [listener, path] });
      await waitFor(() => daemon.lines.includes('listening'), { describe: 'it listens' });
      // Of those that are looked for, only the second is there.
      const sockets = [join(at.path, 'nobody'), path];
      const { command } = syslogSystem;
      for (const [facility, code] of [
        ['DAEMON', 3],
        ['local7', 23],
      ] as const) {
        const log = await openAgentLog(
          { ...options, syslogFacility: facility },
          { sockets, command },
        );
        log.logger.info({ component: 'agent' }, `to ${facility}`);
        log.logger.error({}, 'two\nlines');
        await log.close();
        const says = (text: string) => daemon.lines.some((line) => line.includes(text));
        const start = String.raw`<PRIORITY>\w{3} [ \d]\d \d\d:\d\d:\d\d serf\[${process.pid}\]: `;
        const line = (severity: number, text: string) =>
          new RegExp(`^${start.replace('PRIORITY', String(code * 8 + severity))}${text}$`);
        await waitFor(() => says(`to ${facility}`), { describe: 'the line is there' });
        expect(daemon.lines).toContainEqual(
          expect.stringMatching(line(5, `agent: to ${facility}`)),
        );
        await waitFor(
          () => daemon.lines.some((text) => line(3, 'serf: two\\\\nlines').test(text)),
          {
            describe: 'the error is there',
          },
        );
      }
    },
  );

  it.runIf(hasPriorityLogger)(
    'gets lines at or above the log level, with Serf’s priorities and tag, through the real logger',
    async () => {
      await using at = await machine();
      const packets: string[] = [];
      const udp = createSocket('udp4');
      udp.on('message', (packet) => packets.push(packet.toString()));
      udp.bind(0, '127.0.0.1');
      await once(udp, 'listening');
      const { port } = udp.address();
      const [file, ...args] = syslogSystem.command;
      const network = ['--server=127.0.0.1', `--port=${port}`, '--udp', '--rfc3164'];
      const log = await openAgentLog(options, {
        sockets: [at.socket],
        command: [file, ...args, ...network],
      });
      log.logger.debug({ component: 'agent' }, 'not shown');
      log.logger.info({ component: 'agent' }, 'test');
      log.logger.warn({}, `long ${'x'.repeat(2000)}`);
      log.logger.error({ component: 'agent' }, 'two\nlines');
      await log.close();
      await waitFor(() => packets.length >= 3, { describe: 'three packets', everyMs: 10 });
      udp.close();
      const local0 = 16 * 8;
      expect(packets).toEqual([
        expect.stringMatching(`^<${local0 + 5}>.* serf\\[${process.pid}\\]: agent: test$`),
        expect.stringMatching(`^<${local0 + 4}>.*: serf: long x{2000}$`),
        expect.stringMatching(`^<${local0 + 3}>.*: agent: two\\\\nlines$`),
      ]);
    },
  );

  it('gets lines through a logger that has only the flags of POSIX, as on macOS', async () => {
    await using at = await machine();
    const logger = join(at.path, 'logger');
    const script = `case "$1" in --*) exit 1 ;; esac; { echo "$*"; cat; } >'${at.path}/out'`;
    await writeFile(logger, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    const [, ...flags] = syslogSystem.command;
    const log = await openAgentLog(options, { sockets: [at.socket], command: [logger, ...flags] });
    log.logger.info({ component: 'agent' }, 'test');
    await waitFor(async () => (await at.lines()).length === 2);
    await log.close();
    expect(await at.lines()).toEqual(['-t serf -p local0.notice', '<133>agent: test']);
  });

  // Go: TestSyslogFilter
  it('gets no lines below the log level', async () => {
    await using at = await machine();
    const log = await openAgentLog(options, at.system('cat >"$1/out"'));
    log.logger.info({ component: 'agent' }, 'test');
    log.logger.debug({ component: 'agent' }, 'test');
    await log.close();
    expect(await at.lines()).toEqual(['<133>agent: test']);
  });

  it('still gets lines after the logger process has ended, and that end is logged', async () => {
    await using at = await machine();
    const shown: string[] = [];
    const log = await openAgentLog(
      { ...options, out: (text) => shown.push(text) },
      at.system('head -n 1 >>"$1/out"'),
    );
    log.release();
    log.logger.info({ component: 'agent' }, 'first');
    await waitFor(() => shown.some((line) => line.includes('has ended')), {
      describe: 'it has ended',
      everyMs: 10,
    });
    log.logger.info({ component: 'agent' }, 'second');
    await waitFor(async () => (await at.lines()).length >= 2, {
      describe: 'a second line',
      everyMs: 20,
    });
    await log.close();
    expect((await at.lines())[1]).toMatch(/^<132>agent: .* has ended/);
  });

  it('causes a warning each time it begins to lag, and gets lines again when it reads', async () => {
    await using at = await machine();
    const shown: string[] = [];
    const log = await openAgentLog(
      { ...options, out: (text) => shown.push(text) },
      at.system('echo $$ >"$1/pid"; exec cat >"$1/out"'),
    );
    log.release();
    const isPassedOn = async (text: string): Promise<boolean> => {
      log.logger.info({}, text);
      return (await at.lines()).some((line) => line.includes(text));
    };
    await waitFor(() => isPassedOn('begun'), { describe: 'lines are passed on', everyMs: 20 });
    const pid = Number(await readFile(join(at.path, 'pid'), 'utf8'));
    const complaints: number[] = [];
    for (const again of ['once', 'twice']) {
      process.kill(pid, 'SIGSTOP');
      // More than the pipe and what waits for it take together.
      for (let line = 0; line < 200; line += 1) log.logger.info({}, 'x'.repeat(10_000));
      process.kill(pid, 'SIGCONT');
      complaints.push(shown.filter((line) => line.includes('does not keep up')).length);
      await waitFor(() => isPassedOn(again), { describe: 'it reads again', everyMs: 20 });
    }
    await log.close();
    expect(complaints).toEqual([1, 2]);
  });

  it.each([
    [
      'an unknown facility',
      { syslogFacility: 'LOCAL8' },
      {},
      /no facility 'LOCAL8'.*Use one of KERN/,
    ],
    ['a machine without syslog', {}, { sockets: ['/nowhere/log'] }, /there is no syslog/],
    ['a machine without logger', {}, { command: ['/nowhere/logger'] as const }, /cannot be run/],
  ])('says what to do about %s', async (_what, changed, system, message) => {
    await using at = await machine();
    await expect(
      openAgentLog({ ...options, ...changed }, { ...at.system('cat'), ...system }),
    ).rejects.toThrow(
      expect.objectContaining({
        code: 'ERR_OPTION',
        message: expect.stringMatching(message) as string,
      }),
    );
  });
});
