/** The examples of the README, as they stand there: pasted into files, and run as it says. */
// @module-tag long

import { spawnSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, describe, expect, it } from 'vitest';

import { Child } from '../../support/processes/child.ts';
import { freePort } from '../../support/machine/ports.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { compiled } from './compiled.ts';
import { root } from './packaged-agent.ts';

const text = readFileSync(join(root, 'README.md'), 'utf8');
const [hello = '', web = '', handler = '', follow = '', machine = '', ...others] = [
  ...text.matchAll(/^```js\n(?<code>.*?)^```$/gms),
].map((match) => match.groups?.['code'] ?? '');

const asProcessOne = ['unshare', '--map-root-user', '--pid', '--fork', '--kill-child'];
const canBeProcessOne = spawnSync('unshare', [...asProcessOne.slice(1), 'true']).status === 0;

const folder = join(root, '.cache', 'readme');
afterAll(() => rmSync(folder, { recursive: true, force: true }));

describe.concurrent('the README', () => {
  it('begins with two commands, and shows what they print', async () => {
    const ports = [await freePort('127.0.0.1'), await freePort('127.0.0.1')];
    const page = text.replaceAll(/:700([12])/g, (_, which) => `:${ports[which - 1]}`);
    const [first = [], second = []] = [...page.matchAll(/^npm start -- (.*?) +#/gm)].map(
      ([, flags = '']) => [join(root, 'scripts/start.mjs'), ...flags.split(' ')],
    );
    const changesIn = (lines: string) => lines.match(/(?<=^\d\d:\d\d:\d\d {2}).*\S/gm) ?? [];
    await using one = new Child({ command: process.execPath, args: first });
    await waitFor(() => changesIn(one.text()).length === 1);
    await using two = new Child({ command: process.execPath, args: second });
    await expectLine(two, `joined through 127.0.0.1:${ports[0]}`);
    two.signal('SIGINT');
    await waitFor(() => changesIn(one.text()).length === 3);
    expect(changesIn(one.text())).toEqual(changesIn(page));
  });

  it('has one command for the web page and one for `top`, which show the first server', async () => {
    const ports = new Map<string, number>();
    for (const port of ['7001', '7003', '8500']) ports.set(port, await freePort('127.0.0.1'));
    const page = text.replaceAll(/(?<=:)(?:7001|7003|8500)/g, (port) => `${ports.get(port)}`);
    const [, startFlags = ''] = /^npm start -- (.*?) +#/m.exec(page) ?? [];
    const [agentArgs = [], topArgs = []] = [...page.matchAll(/^node (dist\S+) ([^#\n]*)/gm)].map(
      ([, file = '', words = '']) => [join(root, file), ...words.trim().split(' ')],
    );
    // Both commands use the default RPC port, which another test may have.
    const rpc = `-rpc-addr=127.0.0.1:${await freePort('127.0.0.1')}`;
    const args = [join(root, 'scripts/start.mjs'), ...startFlags.split(' ')];
    await using first = new Child({ command: process.execPath, args });
    await using _agent = new Child({ command: process.execPath, args: [...agentArgs, rpc] });
    await waitFor(() => / join +c /.test(first.text()), { deadlineMs: 60_000 });
    const [url = ''] = /(?<=open `)http:[^`]+/.exec(page) ?? [];
    const response = await fetch(url);
    expect([response.status, await response.text()]).toEqual([
      200,
      expect.stringContaining('<html'),
    ]);
    await using top = new Child({ command: process.execPath, args: [...topArgs, rpc] });
    await top.ended;
    expect(top.text()).toMatch(/2 alive/);
  });

  // pnpm and Yarn let a project import only what it has installed itself.
  it('installs each package that its programs import', () => {
    const installs = text.match(/^npm install [^#\n]*/gm)?.join('');
    const imported = text.match(/(?<=^import .* from ')(?!node:)[^/']+/gm) ?? [];
    expect(imported).toContain('rxjs');
    for (const name of imported) expect(installs).toContain(name);
  });

  it('has two servers find each other, and prints who fails, returns and leaves', async () => {
    const [first, second] = [await freePort('127.0.0.1'), await freePort('127.0.0.1')];
    await using one = paste('hello.mjs', `${hello}\n${handler}\n${follow}`, first, second);
    await expectLine(one, `here are server-${first}`);
    const joining = [second, first] as const;
    await using two = paste('hello.mjs', hello, ...joining);
    await expectLine(two, `here are server-${second} and server-${first}`);
    await expectLine(one, `member-join server-${second}`);
    await expectLine(one, `replicate from server-${second} at 127.0.0.1`);
    await two.kill();
    await expectLine(one, `stop replicating from server-${second}`);
    await expectLine(one, `member-failed server-${second}`);
    await expectLine(one, `lost server-${second} at 127.0.0.1:${second}`);
    await using again = paste('hello.mjs', hello, ...joining);
    await expectLine(again, `here are server-${second} and server-${first}`);
    again.signal('SIGINT');
    await expectLine(one, `member-leave server-${second}`);
    await again.ended;
    expect(again.process.exitCode).toBe(0);
  });

  it('calls a service by name, also when one of its servers dies', async () => {
    const [first, second] = [await freePort('127.0.0.1'), await freePort('127.0.0.1')];
    await using one = paste('web.mjs', web, first, second);
    await expectLine(one, `hello from web-${first}`);
    await using two = paste('web.mjs', web, second, first);
    await expectLine(one, `hello from web-${second}`);
    await expectLine(two, `hello from web-${first}`);
    await one.kill();
    const heard = two.lines.length;
    await waitFor(() => two.lines.length >= heard + 3, { describe: 'it goes on' });
    expect(two.hasEnded).toBe(false);
    expect(two.lines.slice(heard + 1)).not.toContain(`hello from web-${first}`);
  });

  it.skipIf(!canBeProcessOne)('leaves and ends at SIGTERM as process 1', async () => {
    const [first, second] = [await freePort('127.0.0.1'), await freePort('127.0.0.1')];
    await using one = paste('hello.mjs', hello, first);
    await expectLine(one, `here are server-${first}`);
    const args = [fileOf('hello.mjs', hello), `${second}`, `${first}`];
    await using pod = new Child({ command: process.execPath, args, prefix: asProcessOne });
    await expectLine(one, `member-join server-${second}`);
    await waitFor(() => pod.text().includes('here are'));
    const { pid } = pod.process;
    process.kill(Number(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8')), 'SIGTERM');
    await expectLine(one, `member-leave server-${second}`);
    await pod.ended;
    expect(pod.process.exitCode).toBe(0);
  });

  it('keeps calling the service while one server hangs', async () => {
    const [first, second] = [await freePort('127.0.0.1'), await freePort('127.0.0.1')];
    const eager = web.replace('1_000', '50');
    await using one = paste('eager.mjs', eager, first);
    await using two = paste('eager.mjs', eager, second, first);
    await expectLine(one, `hello from web-${second}`);
    two.signal('SIGSTOP');
    const heard = one.lines.length;
    // Without failover, about twenty of these requests would go to the stopped server.
    await waitFor(() => one.lines.length > heard + 40);
    expect(one.lines.slice(-10)).toEqual(Array(10).fill(`hello from web-${first}`));
    expect(one.text()).not.toContain('no answer');
  });

  it.each(['SIGKILL', 'SIGINT'] as const)(
    'runs a machine that moves the work of a server after %s',
    async (signal) => {
      const [first, second] = [await freePort('127.0.0.1'), await freePort('127.0.0.1')];
      await using one = paste('hello.mjs', `${hello}\n${machine}`, first);
      await expectLine(one, `give work to server-${first}`);
      await using two = paste('hello.mjs', hello, second, first);
      await expectLine(one, `give work to server-${second}`);
      await expectLine(two, `here are server-${second} and server-${first}`);
      two.signal(signal);
      await expectLine(one, `move the work of server-${second}`);
    },
  );

  it('makes a wrong event name a compile error in the TypeScript form of its machine', async () => {
    const [, types = ''] = /^```ts\n(.*?)^```$/ms.exec(text) ?? [];
    const typed = hello + types + machine.replace('setup({ actors', 'setup({ types, actors');
    expect((await compiled(typed)).errors).toBe('');
    const wrong = typed.replace("'member.alive'", "'member-join'");
    expect((await compiled(wrong)).errors).toMatch(/'member-join'+ does not exist in type/);
  });

  it('has no other examples in JavaScript, and names pages and scripts that are there', () => {
    expect(others).toEqual([]);
    const links = [...text.matchAll(/\]\((?<path>[^):#]+)\)/g)].map(
      (match) => match.groups?.['path'],
    );
    expect(links.filter((path) => !existsSync(join(root, path ?? '')))).toEqual([]);
    const { scripts } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
      scripts: Record<string, string>;
    };
    const run = [...text.matchAll(/npm (?:run )?(?<name>start|test|(?<=run )\w+(?::\w+)?)/g)];
    expect(
      run.map((match) => match.groups?.['name'] ?? '').filter((name) => !(name in scripts)),
    ).toEqual([]);
  });
});

/** In a folder of this package, which finds itself by its name there, as it would be found when installed. */
function fileOf(name: string, code: string): string {
  mkdirSync(folder, { recursive: true });
  const file = join(folder, `${randomUUID()}-${name}`);
  writeFileSync(file, code);
  return file;
}

function paste(name: string, code: string, ...args: readonly number[]): Child {
  return new Child({ command: process.execPath, args: [fileOf(name, code), ...args.map(String)] });
}

async function expectLine(child: Child, line: string): Promise<void> {
  const isSaid = (): boolean => {
    if (child.lines.includes(line)) return true;
    if (child.hasEnded) throw new Error(child.text());
    return false;
  };
  await waitFor(isSaid, { describe: `it says "${line}"`, deadlineMs: 60_000 });
}
