/** An agent closes its resources in reverse order, even if one of them fails to close. */

import { describe, expect, it } from 'vitest';

import { Closers } from '../../../../src/agent/daemon/closers.ts';

describe('closing', () => {
  // Go: TestAgentShutdown_multiple
  it('runs once however often it is called, in the reverse order of opening', async () => {
    const closers = new Closers();
    const closed: number[] = [];
    for (const part of [1, 2, 3]) {
      closers.add(async () => {
        closed.push(part);
      });
    }
    await Promise.all([1, 2, 3, 4, 5].map(() => closers.close()));
    expect(closed).toEqual([3, 2, 1]);
  });

  it('continues when one step fails', async () => {
    const closers = new Closers();
    const closed: string[] = [];
    closers.add(() => void closed.push('first'));
    closers.add(() => {
      throw new Error('stuck');
    });
    closers.add(() => Promise.reject(new Error('stuck')));
    await expect(closers.close()).resolves.toBeUndefined();
    expect(closed).toEqual(['first']);
  });
});
