import { expect, it } from 'vitest';

import { bindError } from '../../../../src/workers/network/bind-error.ts';

it('a bind error says that an address is link-local, not that the host lacks it', () => {
  const cause = Object.assign(new Error('bind EINVAL'), { code: 'EINVAL' });
  expect(bindError({ ip: 'fe80::5', port: 1 }, cause).message).toContain('link-local');
  expect(bindError({ ip: 'fd00::5', port: 1 }, cause).message).not.toContain('link-local');
});
