import { expect, it } from 'vitest';

import { openCli } from '../../../support/commands/cli.ts';

it.each(['doctor', 'why a', 'top', 'watch api'])(
  '%s explains how a program opens an RPC port, if nothing listens',
  async (line) => {
    await using cli = await openCli();
    await cli.server.close();
    const { exitCode, err } = await cli.run(line);
    expect(exitCode).toBe(1);
    expect(err).toContain('await serveRpc(node)');
  },
);
