import { EventEmitter } from 'node:events';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { expect, it, onTestFinished, vi } from 'vitest';

import { ServiceOutput } from '../../../src/agent/service-output.ts';

it('a line that waits for a stalled disk keeps no slab of the buffer pool alive', () => {
  const write = vi.spyOn(fs, 'write').mockImplementation(() => undefined);
  const writeSync = vi.spyOn(fs, 'writeSync').mockReturnValue(0);
  syncBuiltinESMExports();
  onTestFinished(() => {
    write.mockRestore();
    writeSync.mockRestore();
    syncBuiltinESMExports();
  });
  const before = new Set(process.listeners('exit'));
  const output = new ServiceOutput();
  const flush = process.listeners('exit').find((one) => !before.has(one)) as (code: number) => void;
  onTestFinished(() => void process.off('exit', flush));
  const out = output.to(Object.assign(new EventEmitter(), { fd: 99 }) as never);
  out('under way\n');
  out('waits\n');
  flush(0);
  const waiting = writeSync.mock.lastCall?.[1] as unknown as Buffer;
  expect([String(waiting), waiting.buffer.byteLength]).toEqual(['waits\n', 6]);
});
