import { expect, it, vi } from 'vitest';

import type { Entry, Sink } from '../../../../src/backends/backend.ts';
import type { ZkConnection } from '../../../../src/backends/zookeeper/zk-connection.ts';
import { isUnderItsService } from '../../../../src/backends/zookeeper/zookeeper-layout.ts';
import { followServices } from '../../../../src/backends/zookeeper/zookeeper-reader.ts';

/** One reply for all requests: every service has the child `1`, whose record names the service `a b`. */
const reply = {
  texts: () => ['1'],
  text: () => JSON.stringify({ service: 'a b', name: 'a b', address: '127.0.0.1', port: 1 }),
  int: () => 1,
  long: () => 1n,
};

it('the ZooKeeper reader skips a record that lies under the path of another service, in both layouts', async () => {
  const connection = { ask: () => Promise.resolve(reply), ended: Promise.resolve() };
  const sink = {
    all: vi.fn<Sink['all']>(),
    unreadable: vi.fn<Sink['unreadable']>(),
    current: () => undefined,
  };
  const options = { paths: { services: '/s', curator: '/c' }, services: ['a b', 'other'] };
  await followServices(
    connection as unknown as ZkConnection,
    options,
    sink as unknown as Sink,
    new AbortController().signal,
  );
  expect([...sink.all.mock.calls[0]![0].keys()]).toEqual([
    '/s/a%20b/1',
    '/s/a b/1',
    '/c/a%20b/1',
    '/c/a b/1',
  ]);
  expect(sink.unreadable.mock.calls.map(([path]) => path)).toEqual(['/s/other/1', '/c/other/1']);
});

it.each([
  ['web', 'web', true],
  ['web', 'WEB', false],
  ['web', '%77eb', false],
  ['\uD800', 'web', false],
])(
  "the ZooKeeper reader takes an owner's record of %j under %s: %s",
  (service, folder, isTaken) => {
    expect(isUnderItsService(`/s/${folder}/1`, { epoch: 1, record: { service } } as Entry)).toBe(
      isTaken,
    );
  },
);
