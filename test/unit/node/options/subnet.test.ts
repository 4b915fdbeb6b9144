import { expect, it } from 'vitest';

import { resolveOptions } from '../../../../src/node/options/options.ts';

it('a subnet as bind is refused with the option that takes one', () => {
  expect(() => resolveOptions({ bind: '10.0.0.0/8' })).toThrow('Give the subnet as advertise');
});

it('a short block is refused with the form that it needs', () => {
  const options = { bind: '127.0.0.1', allowedCidrs: ['172.16/12'] };
  expect(() => resolveOptions(options)).toThrow('needs all four parts');
});
