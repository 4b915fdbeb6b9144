import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { SlicedQueue } from '../../../../src/system/tasks/sliced-queue.ts';

let now = 0;
let done: string[] = [];

beforeEach(() => {
  done = [];
  vi.useFakeTimers({ toFake: ['setImmediate'] });
  vi.spyOn(performance, 'now').mockImplementation(() => now);
});

afterEach(() => {
  vi.restoreAllMocks();
  vi.useRealTimers();
});

/** Each letter takes 3 ms, and `!` throws. */
function* job(letters: string) {
  for (const letter of letters) {
    if (letter === '!') throw new Error('a listener failed');
    now += 3;
    done.push(letter);
    yield;
  }
}

it('a long job is interrupted, and later ones wait behind it', () => {
  const queue = new SlicedQueue();
  queue.add(job('abcde'));
  queue.add(job('fg'));
  expect(done.join('')).toBe('abc');
  vi.runAllTimers();
  expect(done.join('')).toBe('abcdefg');
});

it('short jobs of one tick share its slice', () => {
  const queue = new SlicedQueue();
  for (const letter of 'abcde') queue.add(job(letter));
  expect(done.join('')).toBe('abc');
});

it('the error of a job surfaces, and the next one runs', () => {
  const queue = new SlicedQueue();
  queue.add(job('abc!x'));
  queue.add(job('d'));
  expect(() => vi.runAllTimers()).toThrow('a listener failed');
  vi.runAllTimers();
  expect(done.join('')).toBe('abcd');
});
