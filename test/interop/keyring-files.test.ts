/** One keyring file, read and written by Go agents and by Folkmoot. */

import { join } from 'node:path';
import { expect, it } from 'vitest';
import { loadKeyringFile, saveKeyringFile } from '../../src/workers/storage/keyring-file.ts';
import { Resources } from '../support/processes/resources.ts';
import { startGoAgent } from '../support/agents/go-agent.ts';
import { describeWithPeers } from '../support/machine/peers.ts';
import { temporaryFolder } from '../support/machine/temporary-folder.ts';
import { aliveView, allSee } from '../support/agents/view.ts';

const first = new Uint8Array(32).fill(1);
const second = new Uint8Array(24).fill(2);
const third = new Uint8Array(16).fill(3);

describeWithPeers('a keyring file', (peer) => {
  it('of Folkmoot starts a Go agent, and Folkmoot reads it after the agent has rewritten it', async () => {
    using folder = temporaryFolder();
    await using resources = new Resources();
    const path = join(folder.path, 'keyring.json');
    await saveKeyringFile(path, [first, second]);
    const config = { keyring_file: path };
    const one = resources.add(await startGoAgent({ peer, name: 'go-1', config }));
    const encrypt = base64(first);
    const two = resources.add(
      await startGoAgent({ peer, name: 'go-2', encrypt, join: [one.address] }),
    );
    await allSee([one, two], aliveView([one, two]));
    await two.leave();
    await one.serf('keys', `-install=${base64(third)}`);
    await one.serf('keys', `-use=${base64(third)}`);
    await one.serf('keys', `-remove=${base64(second)}`);
    expect(loadKeyringFile(path)).toEqual([third, first]);
  });
});

function base64(key: Uint8Array): string {
  return Buffer.from(key).toString('base64');
}
