/** The wrapper shell that gives an event handler its pipes. */

import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'vitest';

import { handlerLimits } from '../../../src/agent/handlers/handler-limits.ts';
import { RunningScript } from '../../../src/agent/handlers/running-script.ts';
import { hasExited } from '../../support/machine/processes.ts';
import { temporaryFolder } from '../../support/machine/temporary-folder.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { userEventOf } from '../../support/agents/handler-events.ts';
import { expectLogged, setUp } from './handler-setup.ts';

it('a script can open its standard streams by their paths', async () => {
  await using on = await setUp([
    'set -e; echo 1 >/dev/stderr; cat /dev/stdin; echo 3 >/dev/stdout',
  ]);
  on.handlers.handle(userEventOf({ name: 'e', payload: '2' }));
  await expectLogged(on, "debug Event 'user' script output: 1\n2\n3\n");
});

it('a script gets its input although its PATH has no programs', async () => {
  await using on = await setUp(['read line; echo "$line"'], {
    environment: { PATH: '/nowhere' },
  });
  on.handlers.handle(userEventOf({ name: 'e', payload: 'x' }));
  await expectLogged(on, "debug Event 'user' script output: x\n");
});

it('a script keeps its output and exit code if it sends SIGTERM to its own group', async () => {
  await using on = await setUp([
    'trap "" TERM; head -c 1000000 /dev/zero; kill 0; echo end; exit 3',
  ]);
  on.handlers.handle(userEventOf({ name: 'e' }));
  await expectLogged(on, /^error .*: exit status 3$/);
  await expectLogged(on, /^debug .*end\n$/);
});

it('a timeout kills a script that ignores SIGTERM and has redirected its output', async () => {
  await using on = await setUp(
    ['trap "" TERM; exec >$OUT 2>&1; echo $$; exec sleep 200'],
    { timeoutMs: 2_000 },
    { handlerKillMs: 500 },
  );
  on.handlers.handle(userEventOf({ name: 'a' }));
  const pid = Number(await waitFor(() => on.out()));
  await waitFor(() => hasExited(pid), { describe: 'the script is gone' });
});

it("a script is the agent's child, and leads its process group", async () => {
  await using on = await setUp(['kill -0 -$$ && echo $PPID']);
  on.handlers.handle(userEventOf({ name: 'e' }));
  await expectLogged(on, `debug Event 'user' script output: ${process.pid}\n`);
});

it('a script gets its input even if the agent stops waiting right after the start', async () => {
  using folder = temporaryFolder();
  const path = join(folder.path, 'input');
  const run = {
    input: Buffer.from('x'),
    timeoutMs: 0,
    limits: handlerLimits,
    slow: () => undefined,
  };
  new RunningScript({ ...run, script: 'cat >"$OUT"', environment: { OUT: path } }).abandon();
  await waitFor(() => existsSync(path) && readFileSync(path, 'utf8') === 'x');
});
