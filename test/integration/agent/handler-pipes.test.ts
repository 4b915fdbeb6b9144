/** The wrapper shell that gives an event handler its pipes. */

import { it } from 'vitest';

import { hasExited } from '../../support/processes.ts';
import { waitFor } from '../../support/wait-for.ts';
import { userEventOf } from '../../unit/agent/handlers/events.ts';
import { expectLogged, stage } from './handler-stage.ts';

it('a script can open its standard streams by their paths', async () => {
  await using on = await stage([
    'set -e; echo 1 >/dev/stderr; cat /dev/stdin; echo 3 >/dev/stdout',
  ]);
  on.handlers.handle(userEventOf({ name: 'e', payload: '2' }));
  await expectLogged(on, "debug Event 'user' script output: 1\n2\n3\n");
});

it('a script gets its input on a machine without cat', async () => {
  await using on = await stage(['read line; echo "$line"'], {
    environment: { PATH: '/nowhere' },
  });
  on.handlers.handle(userEventOf({ name: 'e', payload: 'x' }));
  await expectLogged(on, "debug Event 'user' script output: x\n");
});

it('a script keeps its output and exit code if it sends SIGTERM to its own group', async () => {
  await using on = await stage([
    'trap "" TERM; head -c 1000000 /dev/zero; kill 0; echo end; exit 3',
  ]);
  on.handlers.handle(userEventOf({ name: 'e' }));
  await expectLogged(on, /^error .*: exit status 3$/);
  await expectLogged(on, /^debug .*end\n$/);
});

it('a timeout kills a script that ignores SIGTERM and has redirected its output', async () => {
  await using on = await stage(
    ['trap "" TERM; exec >$OUT 2>&1; echo $$; exec sleep 200'],
    { timeoutMs: 2_000 },
    { handlerKillMs: 500 },
  );
  on.handlers.handle(userEventOf({ name: 'a' }));
  const pid = Number(await waitFor(() => on.out()));
  await waitFor(() => hasExited(pid), { describe: 'the script is gone' });
});
