/** The log of an agent, on the console and for clients of `monitor`. */

import { describe, expect, it } from 'vitest';

import type { AgentLog, AgentLogOptions } from '../../../../src/agent/agent-parts.ts';
import { openAgentLog } from '../../../../src/agent/log/agent-log.ts';
import { gatedLinesMax, LogGate } from '../../../../src/agent/log/log-gate.ts';
import { LogRing, ringLinesMax } from '../../../../src/agent/log/log-ring.ts';

/** In local time, as the log shows it. */
const now = new Date(2024, 4, 1, 9, 8, 7).getTime();

async function opened(
  options: Partial<AgentLogOptions> = {},
): Promise<{ log: AgentLog; shown: string[] }> {
  const shown: string[] = [];
  const log = await openAgentLog({
    level: 'INFO',
    format: 'serf',
    out: (text) => shown.push(text),
    isTerminal: false,
    syslogFacility: undefined,
    now: () => now,
    ...options,
  });
  return { log, shown };
}

/** One line of each level. */
function logAll({ logger }: AgentLog): void {
  logger.debug({ component: 'agent' }, 'one');
  logger.info({ component: 'agent.ipc' }, 'two');
  logger.warn({}, 'three');
  logger.error({ component: 'memberlist' }, 'four');
}

describe('the console', () => {
  // Go: TestGatedWriter
  it('gets nothing until it is released, then the buffered lines, then new lines', () => {
    const shown: string[] = [];
    const gate = new LogGate((text) => shown.push(text));
    gate.write('foo\n');
    gate.write('bar\n');
    expect(shown).toEqual([]);
    gate.open();
    expect(shown.join('')).toBe('foo\nbar\n');
    gate.write('baz\n');
    gate.open();
    expect(shown.join('')).toBe('foo\nbar\nbaz\n');
  });

  it('gets the latest lines if too many were held', () => {
    const shown: string[] = [];
    const gate = new LogGate((text) => shown.push(text));
    for (let line = 0; line < gatedLinesMax + 2; line += 1) gate.write(String(line));
    gate.open();
    expect(shown).toHaveLength(gatedLinesMax);
    expect(shown[0]).toBe('2');
  });

  it('shows lines as Serf’s agent does, at or above the log level', async () => {
    const { log, shown } = await opened();
    log.release();
    logAll(log);
    expect(shown).toEqual([
      '    2024/05/01 09:08:07 [INFO] agent.ipc: two\n',
      '    2024/05/01 09:08:07 [WARN] serf: three\n',
      '    2024/05/01 09:08:07 [ERR] memberlist: four\n',
    ]);
  });

  it('shows another level after the level is changed', async () => {
    const { log, shown } = await opened();
    log.release();
    log.setLevel('ERR');
    logAll(log);
    log.setLevel('TRACE');
    logAll(log);
    expect(shown).toHaveLength(1 + 4);
  });

  it('shows fields after the text, and escapes control characters', async () => {
    const { log, shown } = await opened();
    log.release();
    const err = new Error('no "route"');
    log.logger.warn({ name: 'a b', ip: '::1', count: 3, gone: undefined, err }, 'x\n\u001b[2Jy\tz');
    expect(shown).toEqual([
      String.raw`    2024/05/01 09:08:07 [WARN] serf: x\n\x1b[2Jy` +
        '\tz name="a b" ip=::1 count=3 err="no \\"route\\""\n',
    ]);
  });

  it('has colours on a terminal', async () => {
    const { log, shown } = await opened({ isTerminal: true });
    log.release();
    log.logger.error({ component: 'agent' }, 'x');
    expect(shown).toEqual(['    2024/05/01 09:08:07 \u001b[31m[ERR]\u001b[39m agent: x\n']);
  });

  it('shows JSON as pino writes it', async () => {
    const { log, shown } = await opened({ format: 'json' });
    log.release();
    logAll(log);
    const lines = shown.map((line) => JSON.parse(line) as object);
    expect(lines).toEqual([
      expect.objectContaining({ level: 30, time: now, component: 'agent.ipc', msg: 'two' }),
      expect.objectContaining({ level: 40, msg: 'three' }),
      expect.objectContaining({ level: 50, component: 'memberlist', msg: 'four' }),
    ]);
  });

  it('shows the priority and no time in the format for journald', async () => {
    const { log, shown } = await opened({ format: 'journald', level: 'DEBUG' });
    log.release();
    logAll(log);
    expect(shown).toEqual([
      '<7>agent: one\n',
      '<6>agent.ipc: two\n',
      '<4>serf: three\n',
      '<3>memberlist: four\n',
    ]);
  });

  it('shows a placeholder for a circular object', async () => {
    const { log, shown } = await opened();
    log.release();
    const loop: Record<string, unknown> = {};
    loop['self'] = loop;
    log.logger.info({ loop }, 'x');
    expect(shown).toEqual(['    2024/05/01 09:08:07 [INFO] serf: x loop=[object]\n']);
  });
});

describe('monitoring', () => {
  // Go: TestLogWriter
  it('gets the latest lines, oldest first, and then new lines until it unsubscribes', () => {
    const ring = new LogRing(4);
    const told: string[] = [];
    for (const text of ['one', 'two', 'three', 'four', 'five']) ring.push('INFO', text);
    const watching = ring.watch('TRACE').subscribe((text) => told.push(text));
    ring.push('INFO', 'six');
    ring.push('INFO', 'seven');
    watching.unsubscribe();
    ring.push('INFO', 'eight');
    expect(told).toEqual(['two', 'three', 'four', 'five', 'six', 'seven']);
  });

  // Go: TestIPCLogStream
  it('emits lines at or above the requested level, whatever the console shows', async () => {
    const { log } = await opened({ level: 'ERR' });
    const told: Record<string, string[]> = { DEBUG: [], WARN: [] };
    logAll(log);
    log.monitor('DEBUG').subscribe((line) => told['DEBUG']?.push(line));
    log.monitor('WARN').subscribe((line) => told['WARN']?.push(line));
    logAll(log);
    expect(told['DEBUG']).toHaveLength(8);
    expect(told['DEBUG']?.[0]).toBe('2024/05/01 09:08:07 [DEBUG] agent: one');
    expect(told['WARN']).toEqual(
      [
        '[WARN] serf: three',
        '[ERR] memberlist: four',
        '[WARN] serf: three',
        '[ERR] memberlist: four',
      ].map((line) => `2024/05/01 09:08:07 ${line}`),
    );
  });

  it('replays as many lines as Serf’s agent', async () => {
    const { log } = await opened();
    for (let count = 0; count < ringLinesMax + 10; count += 1) log.logger.info({}, String(count));
    const told: string[] = [];
    log.monitor('TRACE').subscribe((line) => told.push(line));
    expect(told).toHaveLength(512);
    expect(told[0]).toMatch(/ 10$/);
  });

  it('ends with the log', async () => {
    const { log } = await opened();
    let isComplete = false;
    log.monitor('INFO').subscribe({ complete: () => (isComplete = true) });
    await log.close();
    expect(isComplete).toBe(true);
  });

  it('does not loop when a monitor logs that it cannot keep up', async () => {
    const { log } = await opened();
    let told = 0;
    log.monitor('INFO').subscribe(() => {
      told += 1;
      log.logger.warn({}, 'too slow');
    });
    log.logger.info({}, 'x');
    expect(told).toBe(2);
  });
});

it('a repeated entry shows its own time, level, fields and text', async () => {
  let at = now;
  const { log, shown } = await opened({ now: () => at, level: 'DEBUG' });
  log.release();
  const fields = Object.freeze({ component: 'agent' });
  log.logger.info(fields, 'a');
  log.logger.info(fields, 'a');
  at += 1_000;
  log.logger.info(fields, 'a');
  log.logger.info(fields, 'b');
  log.logger.debug(fields, 'b');
  const changing = { count: 1 };
  log.logger.debug(changing, 'b');
  changing.count = 2;
  log.logger.debug(changing, 'b');
  expect(shown.map((line) => line.replace('2024/05/01 09:08:', '').trim())).toEqual([
    '07 [INFO] agent: a',
    '07 [INFO] agent: a',
    '08 [INFO] agent: a',
    '08 [INFO] agent: b',
    '08 [DEBUG] agent: b',
    '08 [DEBUG] serf: b count=1',
    '08 [DEBUG] serf: b count=2',
  ]);
});
