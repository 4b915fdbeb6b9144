/** A shell script as operators write them for `serf`: run unchanged with `folkmoot` in its place, it says the same. */
// @module-tag long

import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { expect, it } from 'vitest';

import manifest from '../../package.json' with { type: 'json' };
import { Child } from '../support/processes/child.ts';
import { Resources } from '../support/processes/resources.ts';
import { describeWithPeers } from '../support/machine/peers.ts';
import { freePort } from '../support/machine/ports.ts';
import { temporaryFolder } from '../support/machine/temporary-folder.ts';

const program = fileURLToPath(new URL('../../dist/agent/main.js', import.meta.url));

const { version } = manifest;

const script = `#!/bin/sh
serf version | head -n 1
serf agent -node=web-1 -bind=127.0.0.1:$GOSSIP_PORT -rpc-addr=$SERF_RPC_ADDR -tag role=web -tag dc=east >agent.log 2>&1 &
agent=$!
until serf info >/dev/null 2>&1; do
  kill -0 $agent || exit 9
done
serf members -status=alive -tag role=web | awk '{ print $1, $3 }'
serf members -format=json | sed "s/$GOSSIP_PORT/PORT/"
serf event -coalesce=false deploy v1 && echo "told everybody"
serf query -format=json -timeout=300ms uptime
serf tags -set v=2 -delete role
serf info | sed -n '/^tags/,$p'
serf rtt web-1 | sed 's/[0-9.]* ms/a while/'
serf force-leave web-9 || echo "not reached"
[ -z "$(serf members -status=failed)" ] && echo "nobody failed"
serf join 127.0.0.1:9 >/dev/null 2>&1 || echo "nobody there: $?"
serf no-such-command >/dev/null 2>&1 || echo "no such command: $?"
serf leave
wait $agent
echo "the agent ended with $?"
`;

/** What the script says when `serf` is this program. */
async function say(resources: Resources, command: string): Promise<readonly string[]> {
  const folder = resources.add(temporaryFolder()).path;
  await mkdir(join(folder, 'bin'));
  const serf = `#!/bin/sh\nexec ${command} "$@"\n`;
  await writeFile(join(folder, 'bin', 'serf'), serf, { mode: 0o755 });
  await writeFile(join(folder, 'script.sh'), script);
  const env = {
    PATH: `${join(folder, 'bin')}:${process.env['PATH']}`,
    GOSSIP_PORT: String(await freePort('127.0.0.1')),
    SERF_RPC_ADDR: `127.0.0.1:${await freePort('127.0.0.1')}`,
  };
  const args = ['-c', `cd '${folder}' && exec sh ./script.sh`];
  const child = resources.add(new Child({ command: 'sh', args, env }));
  await child.ended;
  return child.lines;
}

describeWithPeers('a script for serf', (peer) => {
  it('prints the same when it calls folkmoot instead', async () => {
    await using resources = new Resources();
    const folkmoot = `'${process.execPath}' '${program}'`;
    const [theirs, fromFolkmoot] = await Promise.all([
      say(resources, peer.binary),
      say(resources, folkmoot),
    ]);
    // Each was run, and not the one that is installed.
    expect(fromFolkmoot[0]).toBe(version);
    expect(theirs[0]).not.toBe(version);
    expect(theirs).toContain('web-1 alive');
    expect(theirs.at(-1)).toBe('the agent ended with 0');
    const warning = "The agent knows no member 'web-9'. Did you mean 'web-1'?";
    expect(fromFolkmoot).toContain(warning);
    expect(fromFolkmoot.slice(1).filter((line) => line !== warning)).toEqual(theirs.slice(1));
  });
});
