import { EventEmitter } from 'node:events';
import { write, writeSync } from 'node:fs';
import { expect, it, onTestFinished, vi } from 'vitest';

import { ServiceOutput } from '../../../src/agent/service-output.ts';

vi.mock('node:fs', { spy: true });

it('a line that waits for a stalled disk keeps no slab of the buffer pool alive', () => {
  vi.mocked(write).mockImplementation(() => undefined);
  vi.mocked(writeSync).mockReturnValue(0);
  const before = new Set(process.listeners('exit'));
  const output = new ServiceOutput();
  const flush = process.listeners('exit').find((one) => !before.has(one)) as (code: number) => void;
  onTestFinished(() => void process.off('exit', flush));
  const out = output.to(Object.assign(new EventEmitter(), { fd: 99 }) as never);
  out('under way\n');
  out('waits\n');
  flush(0);
  const waiting = vi.mocked(writeSync).mock.lastCall?.[1] as unknown as Buffer;
  expect([String(waiting), waiting.buffer.byteLength]).toEqual(['waits\n', 6]);
});
