/** Event handlers with real shells. */

import { execFile } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { describe, expect, it } from 'vitest';

import { hasExited } from '../../support/machine/processes.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { memberOf, queryOf, userEventOf } from '../../support/agents/handler-events.ts';
import { expectLogged, setUp } from './handler-setup.ts';
import type { Setup } from './handler-setup.ts';

/** Waits until what the scripts have written is this. */
async function expectWritten(on: Setup, text: string): Promise<void> {
  await waitFor(async () => (await on.out()) === text, {
    describe: `the scripts have written ${JSON.stringify(text)}`,
    everyMs: 10,
  });
}

/** A pipe by name: a script that reads from it waits for us. */
async function fifo(path: string): Promise<void> {
  await promisify(execFile)('mkfifo', [path]);
}

const joined = (...names: readonly string[]) =>
  ({ kind: 'member-join', members: names.map((name) => memberOf({ name })) }) as const;

describe('a script', () => {
  // Go: TestScriptEventHandler
  it('gets a join in its environment, with one input line for each member', async () => {
    await using on = await setUp([
      'echo "$SERF_EVENT $SERF_SELF_NAME $SERF_SELF_ROLE $SERF_TAG_DC $SERF_TAG_BAD_TAG $os_env_var" >>$OUT; cat >>$OUT',
    ]);
    const foo = memberOf({ name: 'foo', ip: '1.2.3.4', tags: { role: 'bar', foo: 'bar' } });
    on.handlers.handle({ kind: 'member-join', members: [foo] });
    await expectWritten(
      on,
      'member-join ourname ourrole east-aws bad os-env-foo\nfoo\t1.2.3.4\tbar\tfoo=bar,role=bar\n',
    );
  });

  // Go: TestScriptUserEventHandler
  it('gets the name, time and payload of a user event', async () => {
    await using on = await setUp([
      'user=echo "$SERF_EVENT $SERF_USER_EVENT $SERF_USER_LTIME" >>$OUT; cat >>$OUT',
    ]);
    on.handlers.handle(userEventOf({ name: 'baz', payload: 'foobar' }));
    await expectWritten(on, 'user baz 1\nfoobar\n');
  });

  // Go: TestScriptQueryEventHandler
  it('gets the name, time and payload of a query', async () => {
    await using on = await setUp([
      'query=echo "$SERF_EVENT $SERF_QUERY_NAME $SERF_QUERY_LTIME" >>$OUT; cat >>$OUT',
    ]);
    on.handlers.handle(queryOf({ name: 'uptime', time: 42, payload: 'load average' }));
    await expectWritten(on, 'query uptime 42\nload average\n');
  });

  it('sees the tags as they are when it starts, and $0 as under Serf’s agent', async () => {
    await using on = await setUp(['echo "$SERF_TAG_DC $0 $#" >>$OUT']);
    on.tags = new Map([['dc', 'west']]);
    on.handlers.handle(joined('a'));
    await expectWritten(on, 'west /bin/sh 0\n');
  });

  it('need not read its input, however long that is', async () => {
    await using on = await setUp(['exec <&-; echo done >>$OUT']);
    on.handlers.handle(userEventOf({ name: 'e', payload: 'x'.repeat(1_000_000) }));
    await expectWritten(on, 'done\n');
    expect(on.log.lines.filter((line) => line.startsWith('error'))).toEqual([]);
  });

  it('has its output and its error output logged in the order of writing', async () => {
    await using on = await setUp(['echo 1; echo 2 >&2; echo 3; echo 4 >&2']);
    on.handlers.handle(userEventOf({ name: 'e' }));
    await expectLogged(on, "debug Event 'user' script output: 1\n2\n3\n4\n");
  });

  it('keeps the last 8,192 bytes of its output, with a notice that the rest was cut', async () => {
    await using on = await setUp(['head -c 10000 /dev/zero | tr "\\0" a; printf end']);
    on.handlers.handle(userEventOf({ name: 'e' }));
    await expectLogged(on, `debug Event 'user' script output: ${'a'.repeat(8189)}end`);
    expect(on.log.lines[0]).toMatch(
      /^warn Script '.*' generated 10003 bytes of output, truncated to 8192$/,
    );
  });

  it('that fails or is missing is logged as an error, and the next script runs', async () => {
    await using on = await setUp([
      'exit 3',
      'no-such-script-anywhere',
      'kill -9 $$',
      'echo ran >>$OUT',
    ]);
    on.handlers.handle(userEventOf({ name: 'e' }));
    await expectWritten(on, 'ran\n');
    expect(on.log.lines.filter((line) => line.startsWith('error'))).toEqual([
      "error Error invoking script 'exit 3': exit status 3",
      "error Error invoking script 'no-such-script-anywhere': exit status 127",
      "error Error invoking script 'kill -9 $$': signal: SIGKILL",
    ]);
  });

  it('with Windows line endings causes an error that names them', async () => {
    await using on = await setUp([]);
    const path = join(on.path, 'saved.sh');
    await writeFile(path, '#!/bin/sh\r\necho\r\n', { mode: 0o755 });
    on.handlers.reload([path, 'echo ran >>$OUT']);
    on.handlers.handle(userEventOf({ name: 'e' }));
    await expectWritten(on, 'ran\n');
    expect(on.log.lines.join('\n').replace('status 126', 'status 127')).toContain(
      `'${path}': exit status 127 (${path} has Windows line endings: save it with Unix line endings)`,
    );
  });

  it('that cannot be started is an error in the log, and the next one runs', async () => {
    await using on = await setUp(['echo 1 >>$OUT', 'user:next=echo 2 >>$OUT']);
    on.handlers.handle(userEventOf({ name: 'with\0nul' }));
    on.handlers.handle(userEventOf({ name: 'next' }));
    await expectWritten(on, '1\n2\n');
    expect(on.log.lines[1]).toMatch(/^error Error invoking script 'echo 1 >>\$OUT': .*null bytes/);
  });

  it('that is slow causes a warning, and its duration is measured', async () => {
    await using on = await setUp(['cat <$OUT.go'], {}, { handlerSlowMs: 10 });
    await fifo(join(on.path, 'out.go'));
    on.handlers.handle(userEventOf({ name: 'e' }));
    await expectLogged(on, "warn Script 'cat <$OUT.go' slow, execution exceeding 0.01s");
    await writeFile(join(on.path, 'out.go'), 'gone');
    await expectLogged(on, "debug Event 'user' script output: gone");
    expect(on.samples).toEqual([['agent.invoke.cat <$OUT.go', expect.any(Number)]]);
    expect(on.samples[0]?.[1]).toBeGreaterThan(10);
  });
});

describe('a query', () => {
  /** Hands a query to the handlers, and says what was answered. */
  const ask = (on: Setup, name: string, refusal?: Error, encoding?: BufferEncoding): string[] => {
    const answers: string[] = [];
    on.handlers.handle(
      queryOf({
        name,
        respond: (payload) => {
          if (refusal !== undefined) return Promise.reject(refusal);
          answers.push(Buffer.from(payload).toString(encoding));
          return Promise.resolve();
        },
      }),
    );
    return answers;
  };

  it('is answered by the output of a script, errors included', async () => {
    await using on = await setUp(['query=echo out; echo err >&2']);
    const answers = ask(on, 'q');
    await waitFor(() => answers.length > 0, { describe: 'an answer', everyMs: 10 });
    expect(answers).toEqual(['out\nerr\n']);
  });

  it("is answered without the agent's secrets, and logged without any", async () => {
    const environment = {
      FOLKMOOT_RPC_AUTH: 'of-agent',
      JOIN_TOKEN: 'of-user',
      TOKEN_FILE: '/a/path',
    };
    await using on = await setUp(['query=printf "$FOLKMOOT_RPC_AUTH $JOIN_TOKEN $TOKEN_FILE"'], {
      environment,
    });
    const answers = ask(on, 'q');
    await expectLogged(on, "debug Event 'query' script output: … … /a/path");
    expect(answers).toEqual(['… of-user /a/path']);
  });

  it('is answered by binary output byte for byte', async () => {
    await using on = await setUp([String.raw`query=printf '\377\200'`]);
    const answers = ask(on, 'q', undefined, 'hex');
    await waitFor(() => answers.length > 0, { describe: 'an answer', everyMs: 10 });
    expect(answers).toEqual(['ff80']);
  });

  it('is not answered by a script that fails or prints nothing', async () => {
    await using on = await setUp(['query=echo out; exit 1', 'query=true', 'query=echo end']);
    const answers = ask(on, 'q');
    await waitFor(() => answers.length > 0, { describe: 'an answer', everyMs: 10 });
    expect(answers).toEqual(['end\n']);
    expect(on.log.lines).toContain("error Error invoking script 'echo out; exit 1': exit status 1");
  });

  it('whose answer is refused leaves a warning', async () => {
    await using on = await setUp(['query=echo out']);
    ask(on, 'q', new Error('response exceeds limit of 1024 bytes'));
    await expectLogged(
      on,
      "warn Failed to respond to query 'query: q': response exceeds limit of 1024 bytes",
    );
  });

  it('is answered with the output of a script’s background process, for as long as that keeps the pipe open', async () => {
    await using on = await setUp(['query=(read go <$OUT.go; echo late) & echo early']);
    await fifo(join(on.path, 'out.go'));
    const answers = ask(on, 'q');
    await writeFile(join(on.path, 'out.go'), 'go\n');
    await waitFor(() => answers.length > 0, { describe: 'an answer', everyMs: 10 });
    expect(answers).toEqual(['early\nlate\n']);
  });
});

describe('events', () => {
  const slowly =
    'echo "start $SERF_USER_EVENT" >>$OUT; read go <$OUT.$SERF_USER_EVENT; echo "end $SERF_USER_EVENT" >>$OUT';

  it('are handled one after the other, in order, each by all its scripts', async () => {
    await using on = await setUp([
      'user=cat >>$OUT',
      'user:b=echo again >>$OUT',
      'echo last >>$OUT',
    ]);
    for (const name of ['a', 'b', 'c']) on.handlers.handle(userEventOf({ name, payload: name }));
    await expectWritten(on, 'a\nlast\nb\nagain\nlast\nc\nlast\n');
  });

  it('are handled concurrently if configured', async () => {
    await using on = await setUp([`user=${slowly}`], { concurrency: 2 });
    for (const name of ['a', 'b', 'c']) {
      await fifo(join(on.path, `out.${name}`));
      on.handlers.handle(userEventOf({ name }));
    }
    await waitFor(async () => (await on.out()).split('start').length === 3, {
      describe: 'two starts',
      everyMs: 10,
    });
    expect(await on.out()).not.toContain('c');
    await writeFile(join(on.path, 'out.b'), 'go\n');
    await waitFor(async () => (await on.out()).includes('start c'), {
      describe: 'c starts',
      everyMs: 10,
    });
    expect(await on.out()).not.toContain('end a');
    await writeFile(join(on.path, 'out.a'), 'go\n');
    await writeFile(join(on.path, 'out.c'), 'go\n');
    await waitFor(async () => (await on.out()).split('end').length === 4, {
      describe: 'all end',
      everyMs: 10,
    });
  });

  it('beyond the limit are dropped and counted, and the start and end of that are logged once', async () => {
    await using on = await setUp(['user=cat >>$OUT'], {}, { handlersWaitingMax: 2 });
    for (const name of ['a', 'b', 'c', 'd', 'e', 'f']) {
      on.handlers.handle(userEventOf({ name, payload: name }));
    }
    // The first is under way at once, so it does not wait.
    await expectWritten(on, 'a\nb\nc\n');
    await expectLogged(on, 'warn 3 events were dropped in all');
    expect(on.counts).toEqual(new Map([['agent.invoke.dropped', 3]]));
    expect(on.log.lines.filter((line) => line.startsWith('warn'))).toEqual([
      "warn 2 events wait for their scripts: dropping 'user-event: d' and further ones",
      'warn 3 events were dropped in all',
    ]);
    on.handlers.handle(userEventOf({ name: 'g', payload: 'g' }));
    const handled = (): number => on.log.lines.filter((line) => line.startsWith('debug')).length;
    await waitFor(() => handled() === 4, { describe: 'four were handled', everyMs: 10 });
    on.log.lines.length = 0;
    for (const name of ['h', 'i', 'j', 'k']) {
      on.handlers.handle(userEventOf({ name, payload: name }));
    }
    await expectWritten(on, 'a\nb\nc\ng\nh\ni\nj\n');
    await expectLogged(on, 'warn 1 events were dropped in all');
    expect(on.log.lines.filter((line) => line.startsWith('warn'))).toEqual([
      "warn 2 events wait for their scripts: dropping 'user-event: k' and further ones",
      'warn 1 events were dropped in all',
    ]);
  });

  it('about members outlast a flood of user events, keep their place, and have a limit of their own', async () => {
    const specs = ['user=cat >>$OUT', 'member-join=cut -f1 >>$OUT'];
    await using on = await setUp(specs, {}, { handlersWaitingMax: 2 });
    for (const name of ['a', 'b', 'c', 'd'])
      on.handlers.handle(userEventOf({ name, payload: name }));
    for (const name of ['x', 'y', 'z']) on.handlers.handle(joined(name));
    await expectLogged(on, 'warn 2 events were dropped in all');
    await expectWritten(on, 'a\nb\nc\nx\ny\n');
  });

  it('are not queued if no script handles them', async () => {
    await using on = await setUp(['user:a=cat >>$OUT'], {}, { handlersWaitingMax: 1 });
    on.handlers.handle(userEventOf({ name: 'a', payload: '1' }));
    for (let count = 0; count < 10; count += 1) on.handlers.handle(joined('x'));
    on.handlers.handle(userEventOf({ name: 'a', payload: '2' }));
    await expectWritten(on, '1\n2\n');
  });
});

describe('a reload', () => {
  it('applies from the next event on, and the current event finishes with the old scripts', async () => {
    await using on = await setUp(['user=cat >>$OUT', 'user=echo old >>$OUT']);
    on.handlers.handle(userEventOf({ name: 'a', payload: 'a' }));
    on.handlers.handle(userEventOf({ name: 'b', payload: 'b' }));
    on.handlers.reload(['user=echo new >>$OUT']);
    await expectWritten(on, 'a\nold\nnew\n');
    expect(on.handlers.byEvent()).toEqual(new Map([['user:', 'echo new >>$OUT']]));
  });

  it('with a wrong filter changes nothing', async () => {
    await using on = await setUp(['user=cat >>$OUT']);
    expect(() => on.handlers.reload(['oops=x'])).toThrow(
      expect.objectContaining({ code: 'ERR_OPTION' }),
    );
    on.handlers.handle(userEventOf({ name: 'a', payload: 'a' }));
    await expectWritten(on, 'a\n');
  });
});

describe.concurrent('a timeout', () => {
  /** For a shell to have started, set its trap and written its number, on a busy machine. */
  const longEnoughMs = 2_000;

  it('ends a script and what it started, and the next event is handled', async () => {
    await using on = await setUp(
      ['user:a=sleep 1000 & echo $! >$OUT.pid; wait', 'user:b=cat >>$OUT'],
      { timeoutMs: longEnoughMs },
    );
    on.handlers.handle(userEventOf({ name: 'a' }));
    on.handlers.handle(userEventOf({ name: 'b', payload: 'b' }));
    await expectWritten(on, 'b\n');
    expect(on.log.lines).toContainEqual(
      expect.stringMatching(
        /^error Error invoking script '.*': ended after 2000 ms \(handler_timeout\)$/,
      ),
    );
    const pid = Number(await on.out('out.pid'));
    await waitFor(() => hasExited(pid), { describe: 'what it started is gone', everyMs: 10 });
  });

  it('kills a script that does not heed SIGTERM', async () => {
    await using on = await setUp(
      ['user:a=trap "" TERM; echo $$ >$OUT.pid; while :; do sleep 1; done', 'user:b=cat >>$OUT'],
      { timeoutMs: longEnoughMs },
      { handlerKillMs: 50 },
    );
    on.handlers.handle(userEventOf({ name: 'a' }));
    on.handlers.handle(userEventOf({ name: 'b', payload: 'b' }));
    await expectWritten(on, 'b\n');
    const pid = Number(await on.out('out.pid'));
    await waitFor(() => hasExited(pid), { describe: 'the script is gone', everyMs: 10 });
  });
});

describe('the shutdown', () => {
  it('waits for a script that is almost done, and starts no other', async () => {
    await using on = await setUp(
      ['user=cat >>$OUT; sleep 0.1; echo end >>$OUT'],
      {},
      { handlerCloseMs: 20_000 },
    );
    on.handlers.handle(userEventOf({ name: 'a', payload: 'a' }));
    on.handlers.handle(userEventOf({ name: 'b', payload: 'b' }));
    await on.handlers.close();
    expect(await on.out()).toBe('a\nend\n');
    expect(on.log.lines).toContain('warn 1 events were not handled before the end');
    on.handlers.handle(userEventOf({ name: 'c', payload: 'c' }));
    await on.handlers.close();
    expect(await on.out()).toBe('a\nend\n');
  });

  it.each([
    [0, [2, 3]],
    [1_000_000, [1, 2, 3]],
  ])(
    'names the events that it would cut off, with a timeout of %i ms',
    async (timeoutMs, times) => {
      await using on = await setUp(['user=true'], { timeoutMs });
      const events = [1, 2, 3].map((time) => ({ ...userEventOf({ name: 'a' }), time }));
      for (const event of events) on.handlers.handle(event);
      expect(on.handlers.unfinished()).toEqual(times.map((time) => events[time - 1]));
    },
  );

  it('names an event whose second script still waits', async () => {
    await using on = await setUp(['user=true', 'user=true']);
    const event = userEventOf({ name: 'a' });
    on.handlers.handle(event);
    expect(on.handlers.unfinished()).toEqual([event]);
  });

  const leaveOf = (name: string) =>
    ({ kind: 'member-leave', members: [memberOf({ name })] }) as const;

  it('still starts all scripts for the agent’s own leave', async () => {
    const specs = [
      'user=echo user >>$OUT',
      'member-leave=cut -f1 >>$OUT',
      'member-leave=echo second >>$OUT',
    ];
    await using on = await setUp(specs, {}, { handlerCloseMs: 20_000 });
    on.handlers.handle(userEventOf({ name: 'a' }));
    on.handlers.handle(leaveOf('other'));
    on.handlers.handle(leaveOf('ourname'));
    await on.handlers.close();
    expect(await on.out()).toBe('user\nourname\nsecond\n');
    expect(on.log.lines).toContain('warn 1 events were not handled before the end');
  });

  it('reports scripts for its own leave that could not start in time', async () => {
    const specs = ['member-leave=sleep 1000', 'member-leave=echo second >>$OUT'];
    await using on = await setUp(
      specs,
      { timeoutMs: 1_000_000 },
      { handlerCloseMs: 50, handlerKillMs: 50 },
    );
    on.handlers.handle(leaveOf('ourname'));
    await on.handlers.close();
    expect(await on.out()).toBe('');
    expect(on.log.lines).toContain('warn 1 events were not handled before the end');
  });

  it('leaves a long script running, as the end of Serf’s agent does', async () => {
    await using on = await setUp(
      ['user=echo $$ >>$OUT; read go <$OUT.go; echo end >>$OUT'],
      {},
      { handlerCloseMs: 50 },
    );
    await fifo(join(on.path, 'out.go'));
    on.handlers.handle(userEventOf({ name: 'a' }));
    await waitFor(() => on.out(), { describe: 'it runs', everyMs: 10 });
    await on.handlers.close();
    await expectLogged(on, /^warn Script .* is still running, and goes on without the agent$/);
    await writeFile(join(on.path, 'out.go'), 'go\n');
    await waitFor(async () => (await on.out()).includes('end'), {
      describe: 'it ends',
      everyMs: 10,
    });
  });

  it('kills a long script that has a timeout, because nothing would enforce the timeout later', async () => {
    await using on = await setUp(
      ['user=echo $$ >>$OUT; sleep 1000'],
      { timeoutMs: 1_000_000 },
      { handlerCloseMs: 50, handlerKillMs: 50 },
    );
    on.handlers.handle(userEventOf({ name: 'a' }));
    const pid = Number(await waitFor(() => on.out(), { describe: 'it runs', everyMs: 10 }));
    await on.handlers.close();
    await waitFor(() => hasExited(pid), { describe: 'it is gone', everyMs: 10 });
  });
});
