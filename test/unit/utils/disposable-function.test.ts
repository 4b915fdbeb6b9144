import { expect, it, vi } from 'vitest';

import { disposableFunction } from '../../../src/utils/disposable-function.ts';

it('stops when it is called', () => {
  const stop = vi.fn<() => void>();
  disposableFunction(stop)();
  expect(stop).toHaveBeenCalledOnce();
});

it('stops at the end of a block with `using`', () => {
  const stop = vi.fn<() => void>();
  {
    using _stop = disposableFunction(stop);
    expect(stop).not.toHaveBeenCalled();
  }
  expect(stop).toHaveBeenCalledOnce();
});
