/** What one change costs a member in bytes: an engine in virtual time, among members that only listen. */

import { codec } from '../../../src/wire/codec.ts';
import { encodeServiceRecord } from '../../../src/wire/service-record.ts';
import { recordOf } from '../../support/fakes/service-record.ts';
import { capable, openRegistry } from './replication/wires.ts';
import { Harness } from '../../support/engine/harness.ts';

const epoch = 1;

const changes = {
  join(node: Harness): void {
    node.hear('n', capable('newcomer', epoch));
    node.hear('n', { kind: 'join-intent', time: 5, node: 'newcomer' });
  },
  services(node: Harness): void {
    const entries = [
      { id: 'web', version: 1, time: 1, body: encodeServiceRecord(recordOf('web')) },
    ];
    node.hear('n', {
      kind: 'catalogue-deltas',
      deltas: [{ owner: 'n1', epoch, from: 0, to: 1, entries }],
    });
  },
  tags(node: Harness): void {
    const tags = new Map(node.member('n2')?.tags).set('role', 'web');
    node.hear('n', { ...capable('n2', epoch, 2), meta: codec.encodeTags(tags) });
  },
  failure(node: Harness): void {
    node.hearAndVerify('n', { kind: 'dead', incarnation: 1, node: 'n3', from: 'n4' });
  },
};

/**
 * The bytes of the packets by which a member verifies a change and passes it on. Digests are sent anyway, so they do not
 * count.
 */
export function changeBytes(change: keyof typeof changes, members: number): number {
  const node = new Harness({ probeIntervalMs: 1e9, membersMax: members + 1 });
  const nodes = Array.from({ length: members - 1 }, (_, index) => ({
    ...capable('n', epoch),
    name: `n${index}`,
    state: 0,
  }));
  openRegistry(node, epoch);
  node.pushPullReply({ kind: 'push-pull', join: true, nodes, userState: new Uint8Array() });
  node.advance(10_000);
  node.clear();
  changes[change](node);
  node.advance(10_000);
  const digests = node
    .sentOf('catalogue-digest')
    .map((digest) => codec.encode({ kind: 'user', payload: codec.encodeSerf(digest) }));
  return (
    Buffer.concat(node.sent.map(({ message }) => codec.encode(message))).length -
    Buffer.concat(digests).length
  );
}
