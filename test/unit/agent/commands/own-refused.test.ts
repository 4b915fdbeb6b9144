// @module-tag io

import { expect, it } from 'vitest';

import { optionError } from '../../../../src/options/option-error.ts';
import { parseInteger } from '../../../../src/options/parse-option.ts';
import { openCli } from '../../../support/commands/cli.ts';

it.each([
  'services',
  'resolve api',
  'watch api',
  'top',
  'why a',
  'doctor',
  'deregister a',
  'info -refused',
])(
  '%s reports that it needs a Folkmoot agent if the agent does not know the command',
  async (line) => {
    await using cli = await openCli();
    const { exitCode, out, err } = await cli.run(line);
    expect({ exitCode, out }).toEqual({ exitCode: 1, out: '' });
    expect(err).toContain('needs a Folkmoot agent');
  },
);

it.each([
  ['go1.19.8', 'an agent of Serf’s own'],
  ['v20.20.2', 'an earlier release, or a program that serves RPC without these commands'],
])('a refused subcommand names the kind of agent from its runtime %s', async (version, other) => {
  await using cli = await openCli();
  cli.backend.statSections = new Map([['runtime', new Map([['version', version]])]]);
  const err = `This command needs a Folkmoot agent: at this RPC address is ${other}.\n`;
  expect(await cli.run('services')).toEqual({ exitCode: 1, out: '', err });
});

it('folkmoot register names a required flag that is missing', async () => {
  await using cli = await openCli();
  expect((await cli.run('register -port 80')).err).toContain('-service');
  expect((await cli.run('register -service api -port x')).err).toContain('whole number');
});

it.each<[string, () => Promise<unknown>]>([
  [
    '-ttl is not valid: 0s. Give a duration from 1ms to 1m0s.',
    async () => parseInteger('checks[0].ttlMs', 0, { min: 1, max: 60_000 }),
  ],
  [
    "-tag is not valid: ''. Give a text.",
    () => Promise.reject(optionError('tags[1]', '', 'Give a text.')),
  ],
  ["Option mode is not valid: 'A'. Give", () => Promise.reject(optionError('mode', 'A', 'Give'))],
  // An error that carries no data is shown as it is, however it is worded.
  ['Option port is not valid: 0.', () => Promise.reject(new Error('Option port is not valid: 0.'))],
])('a subcommand reports the refusal of an agent as: %s', async (message, ask) => {
  await using cli = await openCli({ extensions: new Map([['folkmoot-register', { ask }]]) });
  const err = `Error: ${message}\n`;
  expect(await cli.run('register -service api')).toEqual({ exitCode: 1, out: '', err });
});
