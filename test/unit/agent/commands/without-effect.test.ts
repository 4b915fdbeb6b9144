/** A command says which input has had no effect, and keeps Serf's exit code. */
// @module-tag io

import { expect, it } from 'vitest';

import { namedMember } from '../../../support/fakes/scripted-backend.ts';
import { openCli } from '../../../support/commands/cli.ts';

const repeated = (target: string) => `${target} is repeated, and only its last value counts.\n`;

it.each([
  ['members -tag role=web -tag role=batch', repeated('-tag role')],
  ['members -tag role=web -tag dc=eu -tag role=web', ''],
  ['members -status alive -status failed', repeated('-status')],
  ['members -role web -tag role=batch', expect.stringContaining('only -role counts')],
  ['query -tag role=web -tag role=batch load', repeated('-tag role')],
  ['query -node web-1 -node web-2 load', ''],
  [
    'query -node web-1 -node database load',
    "The agent knows no member 'database'. For the names, run: folkmoot members\n",
  ],
  ['event -coalesce -coalesce=false deploy', repeated('-coalesce')],
  ['event -coalesce -- deploy -coalesce=false', ''],
  ['tags -set a=1 -set a=2', repeated('-set a')],
  ['tags -delete role -delete rol', "The agent has no tag 'rol' to delete.\n"],
  ['force-leave wbe-1', "The agent knows no member 'wbe-1'. Did you mean 'web-1'?\n"],
  ['force-leave web-2', ''],
])('%s', async (line, err) => {
  await using cli = await openCli();
  cli.backend.memberList = [namedMember('web-1'), namedMember('web-2', 'failed')];
  cli.backend.statSections = new Map([['tags', new Map([['role', 'web']])]]);
  expect(await cli.run(line)).toMatchObject({ exitCode: 0, err });
});

it.each([
  [
    'that no member has',
    2,
    'No member has listed this key. To see their keys, run: folkmoot keys -list\n',
  ],
  ['that the members have', 1, ''],
])('keys -remove of a key %s', async (_, byte, err) => {
  const keyOf = (fill: number) => Buffer.alloc(32, fill).toString('base64');
  await using cli = await openCli();
  const keys = new Map([[keyOf(1), 2]]);
  cli.backend.keyReport = { ...cli.backend.keyReport, nodes: 2, responses: 2, keys };
  expect(await cli.run(['keys', `-remove=${keyOf(byte)}`])).toMatchObject({ exitCode: 0, err });
});
