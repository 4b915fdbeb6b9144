/** The lines of a node's log, as collectors read them. */

import { Writable } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';

import pino from 'pino';
import { describe, expect, it, vi } from 'vitest';

import {
  distinctFields,
  resolveLogger,
  silentLogger,
  standardError,
} from '../../../src/node/logger.ts';

/** The keys of a line, in order, each as often as it is there. */
const keysOf = (line: string): string[] =>
  Array.from(line.matchAll(/[{,]"(?<key>\w+)":/g), ({ groups }) => groups?.['key'] ?? '');

function linesOf(log: (logger: pino.Logger) => void): string[] {
  const lines: string[] = [];
  log(pino({ name: 'web' }, { write: (line: string) => lines.push(line) }));
  return lines;
}

describe('a line of the log', () => {
  it('has no key twice, whatever the fields are called', () => {
    const fields = { name: 'b', level: 1, time: 2, pid: 3, hostname: 'h', msg: 'm', address: 'a' };
    const [line = ''] = linesOf((logger) => distinctFields(logger).warn(fields, 'text'));
    const keys = keysOf(line);
    expect(new Set(keys).size).toBe(keys.length);
    expect(JSON.parse(line)).toMatchObject({
      name: 'web',
      level: 40,
      msg: 'text',
      address: 'a',
      folkmoot_name: 'b',
      folkmoot_msg: 'm',
    });
  });

  it("keeps what the program's own logger adds to it", () => {
    const [line = ''] = linesOf((logger) =>
      distinctFields(logger.child({ service: 'shop' })).info({ service: 'db', id: 'db-1' }, 'text'),
    );
    expect(keysOf(line).filter((key) => key === 'service')).toHaveLength(1);
    expect(JSON.parse(line)).toMatchObject({ service: 'shop', folkmoot_service: 'db', id: 'db-1' });
  });
});

describe('the option logger', () => {
  it("keeps the text with winston's default logger", () => {
    const warn = vi.fn<() => void>();
    const winston = { ...silentLogger, warn, transports: {}, format: {}, createLogger: {} };
    resolveLogger(winston).warn({ member: 'a' }, 'text');
    expect(warn.mock.calls).toEqual([[{ member: 'a', message: 'text' }]]);
  });

  it('passes a line to the default logger if an async logger rejects', async () => {
    using write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
    const warn = (): unknown => Promise.reject(new Error('closed'));
    resolveLogger({ ...silentLogger, warn }).warn({}, 'the line');
    await nextTurn();
    expect(write.mock.calls.map(([line]) => line)).toEqual([expect.stringContaining('the line')]);
  });

  it('names the method that a logger lacks', () => {
    const likeNest = { ...silentLogger, info: undefined };
    expect(() => resolveLogger(likeNest as never)).toThrow('It has no method info.');
  });
});

it('the default destination queues 1 MiB for a stalled stream, and writes again when that has drained', async () => {
  const stream = new Writable({ write: (_chunk, _encoding, done) => done() });
  const destination = standardError(stream);
  stream.cork();
  for (let line = 0; line < 2_000; line++) destination.write('x'.repeat(1_024));
  expect(stream.writableLength).toBe(1_025 * 1_024);
  stream.uncork();
  await new Promise((resolve) => stream.write('', resolve));
  stream.cork();
  destination.write('next');
  expect(stream.writableLength).toBe(4);
});
