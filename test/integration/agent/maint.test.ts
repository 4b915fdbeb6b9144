/** `folkmoot maint`, against an agent as a process. */

import { expect, it } from 'vitest';

import { startFolkmootAgent } from '../../support/agents/folkmoot-agent.ts';
import { RunningSubcommand } from '../../support/commands/running-subcommand.ts';

it('folkmoot maint takes a service or the node out, lists both, and puts them back', async () => {
  await using agent = await startFolkmootAgent({ name: 'a', flags: ['-registry'] });
  const run = (line: string) =>
    new RunningSubcommand(line.split(' '), { FOLKMOOT_RPC_ADDR: agent.rpcAddress }).end();
  const out = async (line: string) => (await run(line)).out;
  await run('register -service api -port 8080');
  expect(await out('maint -enable -service api -reason disk')).toBe(
    "Maintenance is on for 'api'.\n",
  );
  expect(await out('resolve api')).toBe('');
  await run('maint -enable -reason kernel');
  expect(await out('maint')).toMatch(/^node +kernel\nservice api +disk\n$/);
  expect(await out('maint -disable -service api')).toContain('the node is in maintenance');
  expect(await out('maint -disable')).toBe('Maintenance is off for the node.\n');
  expect(await out('resolve api')).toBe('127.0.0.1:8080\n');
  const [unknown, both] = await Promise.all([
    run('maint -enable -service db'),
    run('maint -enable -disable'),
  ]);
  expect(unknown).toMatchObject({ exitCode: 1, err: expect.stringContaining('There are: api') });
  expect(both.err).toContain('Give either -enable or -disable.');
});

it('folkmoot maint says which services the maintenance of a node takes out, beside its usual output', async () => {
  await using agent = await startFolkmootAgent({ name: 'a', flags: ['-registry'] });
  const run = (line: string) =>
    new RunningSubcommand(line.split(' '), { FOLKMOOT_RPC_ADDR: agent.rpcAddress }).end();
  const out = 'Maintenance is on for the node.\n';
  expect(await run('maint -enable')).toMatchObject({
    exitCode: 0,
    out,
    err: expect.stringMatching(/^No service was taken out.*serveRpc/),
  });
  await run('register -service web -port 80');
  await run('register -service api -port 8080');
  expect(await run('maint -enable')).toMatchObject({ out, err: "Taken out: 'api', 'web'.\n" });
  const asJson = await run('maint -enable -format json');
  expect(JSON.parse(asJson.out)).toEqual([{ reason: '', services: ['api', 'web'] }]);
  expect(asJson.err).toBe('');
  expect((await run('maint -enable -service api')).err).toBe('');
});
