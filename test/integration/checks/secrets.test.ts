/** The output of a check goes to the log and to other members, so it must not repeat the check's secrets. */
// @module-tag long

import { createServer } from 'node:http';
import { expect, it } from 'vitest';

import { runHttpProbe } from '../../../src/checks/http-probe.ts';
import { runScriptProbe } from '../../../src/checks/script-probe.ts';
import { limits } from '../../../src/wire/limits.ts';
import { listening } from '../../support/network/listening.ts';

const { signal } = new AbortController();

it.each([
  ['?hush-hush', '?…'],
  ['?token=hush%20hush&v=2', '?token=…&v=…'],
])('an HTTP check hides the query %s, also where the server repeats it', async (query, shown) => {
  await using server = await listening(
    createServer(({ url = '', headers }, response) => {
      const token = headers.authorization?.split(' ')[1];
      response.end(`${url} ${decodeURIComponent(url)} ${token} ${headers.accept}`);
    }),
  );
  const url = `http://127.0.0.1:${server.port}/up`;
  const headers = { Authorization: 'Bearer hush-header', Accept: 'text/plain' };
  const probe = { kind: 'http', url: url + query, method: 'GET', headers, statuses: [] } as const;
  const { output } = await runHttpProbe(probe, signal);
  expect(output).toContain(`GET ${url}${shown}: 200 OK: /up?`);
  expect(output).toMatch(/ … text\/plain$/);
  expect(output).not.toContain('hush');
});

it.each([
  [['echo', '--host', 'db.internal', '--password', 'hush-hush'], '--host db.internal --password …'],
  [['sh', '-c', 'echo "$API_TOKEN" --key=hush-too'], '… --key=…'],
  [['check-db --password hush-hush'], 'check-db …: spawn check-db … ENOENT'],
  [['echo', 'hush\0'], 'has a NUL character'],
])('a script check of %j hides its secrets', async (command, shown) => {
  const env = { API_TOKEN: 'hush-variable' };
  const { output } = await runScriptProbe({ kind: 'script', command, env }, signal);
  expect(output).toContain(shown);
  expect(output).not.toContain('hush');
});

it('a script check hides the rest of a secret that the limit on its output has cut', async () => {
  const command = ['sh', '-c', `printf "%s%${limits.checkOutputBytesMax - 9}s" "$API_TOKEN" .`];
  const env = { API_TOKEN: 'a-long-hush-hush' };
  const { output } = await runScriptProbe({ kind: 'script', command, env }, signal);
  expect(output).toMatch(/^… +\.$/);
});
