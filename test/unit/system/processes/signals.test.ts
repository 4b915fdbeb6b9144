import { describe, expect, it } from 'vitest';

import { processSignals } from '../../../../src/system/processes/signals.ts';

describe('signals', () => {
  it('count once if both the terminal and npm send them, and count again later', () => {
    let now = 0;
    const heard: string[] = [];
    const stop = processSignals(() => now).listen((signal) => heard.push(signal));
    process.emit('SIGINT', 'SIGINT');
    now = 20;
    process.emit('SIGINT', 'SIGINT');
    expect(heard).toEqual(['SIGINT']);
    now = 1_000;
    process.emit('SIGINT', 'SIGINT');
    process.emit('SIGTERM', 'SIGTERM');
    stop();
    expect(heard).toEqual(['SIGINT', 'SIGINT', 'SIGTERM']);
  });
});
