/** A restarted node skips old events only while its own first join can still bring it into its cluster. */

import { createNode, formatAddress } from 'folkmoot';
import { expect, it } from 'vitest';

import { freePort } from '../../support/machine/ports.ts';
import { waitFor } from '../../support/results/wait-for.ts';

it('a restarted node whose seeds have not answered gets the events that it has missed', async () => {
  const bind = `127.0.0.1:${await freePort('127.0.0.1')}`;
  const options = { name: 'first', bind, seeds: [bind], ignoreOld: true, logger: false } as const;
  await using other = await createNode({ name: 'other', bind: '127.0.0.1:0', logger: false });
  await using third = await createNode({ name: 'third', bind: '127.0.0.1:0', logger: false });
  await third.join([formatAddress(other.address)]);
  {
    await using before = await createNode(options);
    await before.join([formatAddress(other.address)]);
    await before.leave();
  }
  await other.emit('deploy', 'v2');
  // Otherwise gossip would bring the event.
  await waitFor(async () => {
    const all = await Promise.all([other.stats(), third.stats()]);
    return all.every(({ eventTime, eventQueue }) => eventTime > 1 && eventQueue === 0);
  });

  await using after = await createNode(options);
  const heard: string[] = [];
  after.event$.subscribe(({ name }) => heard.push(name));
  await after.ready();
  await other.join([bind]);
  await waitFor(() => heard.length > 0);
  expect(heard).toEqual(['deploy']);
});
