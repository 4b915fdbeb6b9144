import { expect, it } from 'vitest';

import type { CommandContext } from '../../../../src/agent/commands/command-context.ts';
import { ownFailure } from '../../../../src/agent/commands/own.ts';
import { FolkmootError } from '../../../../src/model/error.ts';
import { openCli } from './cli.ts';

it.each([
  'services',
  'resolve api',
  'watch api',
  'top',
  'why a',
  'doctor',
  'deregister a',
  'info -refused',
])('says of %s that it needs a Folkmoot agent, if the agent does not know it', async (line) => {
  await using cli = await openCli();
  const { exitCode, out, err } = await cli.run(line);
  expect({ exitCode, out }).toEqual({ exitCode: 1, out: '' });
  expect(err).toContain('needs a Folkmoot agent');
});

it.each([
  ['go1.19.8', 'an agent of Serf’s own'],
  ['v20.20.2', 'an older version, or a program that serves RPC without these commands'],
])('says who is there instead, by its runtime %s', async (version, other) => {
  await using cli = await openCli();
  cli.backend.statSections = new Map([['runtime', new Map([['version', version]])]]);
  const err = `This command needs a Folkmoot agent: at this RPC address is ${other}.\n`;
  expect(await cli.run('services')).toEqual({ exitCode: 1, out: '', err });
});

it('names the flag that a service cannot be registered without', async () => {
  await using cli = await openCli();
  expect((await cli.run('register -port 80')).err).toContain('-service');
  expect((await cli.run('register -service api -port x')).err).toContain('whole number');
});

it.each([
  [
    'Option checks[0].ttlMs is not valid: 0. Give a whole number from 1 to 60000.',
    '-ttl is not valid: 0s. Give a duration from 1ms to 1m0s.',
  ],
  ["Option tags[1] is not valid: ''. Give a text.", "-tag is not valid: ''. Give a text."],
  ["Option mode is not valid: 'A'. Give", "Option mode is not valid: 'A'. Give"],
])('says %s in the words of the command line', async (reason, said) => {
  const err: string[] = [];
  const context = { err: (text: string) => err.push(text) } as unknown as CommandContext;
  expect(await ownFailure(context, new FolkmootError('ERR_RPC', reason, { error: reason }))).toBe(
    1,
  );
  expect(err).toEqual([`Error: ${said}\n`]);
});
