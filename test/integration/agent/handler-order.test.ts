/** With `-handler-concurrency`, scripts overlap, but start in the order of their events. */

import type { ChildProcess } from 'node:child_process';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';

import { handlerLimits } from '../../../src/agent/handlers/handler-limits.ts';
import { RunningScript } from '../../../src/agent/handlers/running-script.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { userEventOf } from '../../support/agents/handler-events.ts';
import { setUp } from './handler-setup.ts';

describe('concurrent scripts', () => {
  it('start in order: each is spawned only when the one before it has got its pipes', async () => {
    await using on = await setUp(['user=true'], { concurrency: 4 });
    const children: ChildProcess[] = [];
    const stillStarting: number[] = [];
    const onSpawn = (message: unknown): void => {
      // The wrapper closes descriptor 3 when it becomes the script.
      stillStarting.push(children.filter(({ stdio }) => !stdio[3]?.destroyed).length);
      children.push((message as { process: ChildProcess }).process);
    };
    subscribe('child_process', onSpawn);
    onTestFinished(() => void unsubscribe('child_process', onSpawn));
    for (const name of 'abcd') on.handlers.handle(userEventOf({ name }));
    await waitFor(() => on.samples.length === 4);
    expect(stillStarting).toEqual([0, 0, 0, 0]);
  });

  it('all run, although the agent stops right after their events', async () => {
    const limits = { handlerCloseMs: 20_000 };
    await using on = await setUp(['user=echo ran >>$OUT'], { concurrency: 3 }, limits);
    for (const name of 'abc') on.handlers.handle(userEventOf({ name }));
    await on.handlers.close();
    expect(await on.out()).toBe('ran\nran\nran\n');
  });

  it('do not start if they are killed before their turn', async () => {
    await using on = await setUp([]);
    const run = (script: string, turn: Promise<void>): RunningScript =>
      new RunningScript({
        script,
        turn,
        environment: { OUT: join(on.path, 'out') },
        input: new Uint8Array(),
        timeoutMs: 0,
        limits: handlerLimits,
        slow: () => undefined,
      });
    const killed = run('echo killed >>$OUT', Promise.resolve());
    killed.kill();
    expect((await killed.ended).failure).toBe('the agent stopped before it started');
    await run('echo next >>$OUT', killed.started).ended;
    expect(await on.out()).toBe('next\n');
  });
});
