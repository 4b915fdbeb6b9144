import { readFile, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import { runScriptProbe } from '../../../src/checks/script-probe.ts';
import { OutputTail } from '../../../src/system/processes/output-tail.ts';
import { hasExited } from '../../support/machine/processes.ts';
import { temporaryFolder } from '../../support/machine/temporary-folder.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { pidIn } from './script-place.ts';

const never = new AbortController().signal;

function script(...command: readonly string[]) {
  return { kind: 'script', command } as const;
}

/** What a shell does; the check itself has none. */
const shell = (text: string) => script('sh', '-c', text);
const node = (text: string) => script(process.execPath, '-e', text);

describe('a script check', () => {
  it.each([
    { code: 0, is: 'passing' },
    { code: 1, is: 'warning' },
    { code: 2, is: 'critical' },
    { code: 127, is: 'critical' },
  ])('reports exit code $code as $is, and keeps the output', async ({ code, is }) => {
    const outcome = await runScriptProbe(shell(`echo out; echo err >&2; exit ${code}`), never);
    expect(outcome.status).toBe(is);
    expect(outcome.output.split('\n').sort()).toEqual(['', 'err', 'out']);
  });

  it.runIf(process.platform === 'linux')('may open /dev/stderr and /dev/stdout', async () => {
    const text = 'set -e; echo one; echo two >/dev/stderr; echo three >/dev/stdout; echo four >&2';
    const output = 'one\ntwo\nthree\nfour\n';
    expect(await runScriptProbe(shell(text), never)).toEqual({ status: 'passing', output });
  });

  it('keeps the output of each of many scripts that run at once', async () => {
    const runs = Array.from({ length: 48 }, () =>
      runScriptProbe(shell('echo full; exit 2'), new AbortController().signal),
    );
    const outputs = (await Promise.all(runs)).map(({ output }) => output);
    expect(new Set(outputs)).toEqual(new Set(['full\n']));
  });

  it('gets variables whose names a shell would drop', async () => {
    const probe = { ...node('console.log(process.env["db.host"])'), env: { 'db.host': 'one' } };
    expect((await runScriptProbe(probe, never)).output).toBe('one\n');
  });

  it('hands over its output at once when it is aborted, without its secrets', async () => {
    await using at = temporaryFolder();
    const file = join(at.path, 'pid');
    const text = `echo asking with $DB_PASSWORD; echo $$ >${file}; sleep 600`;
    const probe = { ...shell(text), env: { DB_PASSWORD: 'open-sesame' } };
    const read = vi.spyOn(OutputTail.prototype, 'push');
    const timeout = new AbortController();
    const printed: string[] = [];
    const ended = runScriptProbe(probe, timeout.signal, (one) => printed.push(one));
    await pidIn(file);
    await waitFor(() => read.mock.calls.length > 0, { describe: 'the output is read' });
    read.mockRestore();
    timeout.abort();
    expect(printed).toEqual([expect.stringMatching(/^asking with (?!open-sesame)/)]);
    await ended;
  });

  it('is critical if there is no such command, or none at all', async () => {
    const outcome = await runScriptProbe(script('no-such-command-anywhere'), never);
    expect(outcome.status).toBe('critical');
    expect(outcome.output).toContain('ENOENT');
    expect((await runScriptProbe(script(), never)).status).toBe('critical');
  });

  it('names the real cause when the system blames a missing script', async () => {
    await using at = temporaryFolder();
    const path = join(at.path, 'check.sh');
    await writeFile(path, '#!/bin/sh\r\nexit 0\r\n', { mode: 0o755 });
    const outputOf = async (probe: Parameters<typeof runScriptProbe>[0]): Promise<string> =>
      (await runScriptProbe(probe, never)).output;
    expect(await outputOf(script(path))).toContain('has Windows line endings');
    const cwd = join(at.path, 'none');
    expect(await outputOf({ ...shell('exit 0'), cwd })).toContain(`there is no folder ${cwd}`);
  });

  it('passes arguments as they are: there is no shell', async () => {
    const outcome = await runScriptProbe(script('echo', '$HOME; exit 1', '*'), never);
    expect(outcome).toEqual({ status: 'passing', output: '$HOME; exit 1 *\n' });
  });

  it('runs in its configured directory, with its own variables added to the inherited ones', async () => {
    await using at = temporaryFolder();
    const command = ['sh', '-c', 'pwd -P; echo "$OWN ${PATH:+path}"'];
    const probe = { kind: 'script', command, cwd: at.path, env: { OWN: 'own' } } as const;
    const outcome = await runScriptProbe(probe, never);
    expect(outcome.output.split('\n')).toEqual([
      expect.stringContaining(basename(at.path)),
      'own path',
      '',
    ]);
  });

  it('keeps the last 4 KiB of a long output', async () => {
    const text = `process.stdout.write('x'.repeat(5e6) + 'the end', () => process.exit(2))`;
    const outcome = await runScriptProbe(node(text), never);
    expect(outcome.status).toBe('critical');
    expect(outcome.output).toBe(`${'x'.repeat(4096 - 7)}the end`);
  });

  it('has an empty standard input', async () => {
    expect(await runScriptProbe(script('cat'), never)).toEqual({ status: 'passing', output: '' });
  });

  it('says which signal killed it', async () => {
    const outcome = await runScriptProbe(shell('echo dying; kill -9 $$'), never);
    expect(outcome).toEqual({ status: 'critical', output: 'killed by SIGKILL: dying\n' });
  });

  it('is ended by SIGTERM when it is aborted, together with all its descendants', async () => {
    await using at = temporaryFolder();
    const controller = new AbortController();
    const grandchild = join(at.path, 'pid');
    const text = `sh -c 'sleep 1000 & echo $! > ${grandchild}.new; mv ${grandchild}.new ${grandchild}; wait' & wait`;
    const running = runScriptProbe(shell(text), controller.signal);
    const pid = await pidIn(grandchild);
    expect(hasExited(pid)).toBe(false);
    controller.abort();
    expect((await running).output).toContain('killed by SIGTERM');
    await waitFor(() => hasExited(pid), { describe: 'the grandchild is gone', everyMs: 10 });
  });

  it('is ended by SIGKILL after a second if it ignores SIGTERM', async () => {
    await using at = temporaryFolder();
    const controller = new AbortController();
    const file = join(at.path, 'pid');
    const text = `trap '' TERM; echo $$ > ${file}.new; mv ${file}.new ${file}; while :; do sleep 1000; done`;
    const running = runScriptProbe(shell(text), controller.signal);
    const pid = await pidIn(file);
    const abortedAt = performance.now();
    controller.abort();
    expect((await running).output).toContain('killed by SIGKILL');
    expect(performance.now() - abortedAt).toBeGreaterThan(990);
    expect(hasExited(pid)).toBe(true);
  });

  it('does not begin when it is aborted already', async () => {
    await using at = temporaryFolder();
    const file = join(at.path, 'begun');
    const outcome = await runScriptProbe(script('touch', file), AbortSignal.abort());
    expect(outcome.status).toBe('critical');
    await expect(readFile(file)).rejects.toThrow('ENOENT');
  });

  it('leaves nothing running behind when it ends by itself', async () => {
    await using at = temporaryFolder();
    const file = join(at.path, 'pid');
    // What is left holds the pipes open, so nobody must wait for their end.
    const outcome = await runScriptProbe(shell(`sleep 1000 & echo $! > ${file}; echo ok`), never);
    expect(outcome).toEqual({ status: 'passing', output: 'ok\n' });
    const pid = await pidIn(file);
    await waitFor(() => hasExited(pid), { describe: 'what it left is gone', everyMs: 10 });
  });

  it('does not wait for a process that has left its group and keeps the pipes open', async () => {
    await using at = temporaryFolder();
    const file = join(at.path, 'pid');
    // macOS has no `setsid`.
    const text = `perl -MPOSIX -e 'setsid; exec @ARGV' sh -c 'echo $$ > ${file}.new; mv ${file}.new ${file}; exec sleep 1000' & while [ ! -e ${file} ]; do :; done; echo ok`;
    const outcome = await runScriptProbe(shell(text), never);
    expect(outcome).toEqual({ status: 'passing', output: 'ok\n' });
    process.kill(await pidIn(file), 'SIGKILL');
  });
});
