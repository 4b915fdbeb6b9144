// @module-tag io

import { describe, expect, it } from 'vitest';

import { openCli } from '../../../support/commands/cli.ts';

describe('progress', () => {
  it('is shown on a terminal only, on standard error, and taken away again', async () => {
    await using watched = await openCli({ isErrTerminal: true });
    watched.backend.joined = 1;
    const { out, err } = await watched.run('join 10.0.0.1');
    expect(out).toBe('Successfully joined cluster by contacting 1 nodes.\n');
    expect(err).toContain('joining through 10.0.0.1');
    expect(err.endsWith('\r\u001b[2K')).toBe(true);
  });

  it('is erased before an error is printed', async () => {
    await using watched = await openCli({ isErrTerminal: true });
    watched.backend.refusal = 'nobody there';
    const { err } = await watched.run('join 10.0.0.1');
    expect(err.endsWith('\r\u001b[2KError joining the cluster: nobody there\n')).toBe(true);
  });
});
