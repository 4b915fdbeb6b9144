// @module-tag io

import { once } from 'node:events';
import { connect, createServer, Socket } from 'node:net';
import { join } from 'node:path';

import { expect, it, onTestFinished, vi } from 'vitest';

import { MessageSocket } from '../../../../src/workers/sharing/message-socket.ts';
import { folderUntil } from '../../../support/machine/temporary-folder.ts';

it('a process gets the last messages of a peer that has ended, even if it writes before it reads', async () => {
  const folder = folderUntil(onTestFinished);
  const path = join(folder, 'socket');
  const server = createServer().listen(path);
  onTestFinished(() => {
    server.close();
  });
  const socket = connect(path);
  const [[peerSocket]] = await Promise.all([once(server, 'connection'), once(socket, 'connect')]);
  const received: object[] = [];
  const messages = new MessageSocket<object, object>(socket, (one) => received.push(one));
  const peer = new MessageSocket<object, object>(peerSocket as Socket, () => undefined);

  // All in one turn of the event loop, as it looks to a process that was blocked.
  for (const count of [1, 2, 3]) peer.send({ count });
  (peerSocket as Socket).destroy();
  messages.send({ kind: 'receipt' });

  await new Promise((resolve) => socket.once('close', resolve));
  expect(received).toEqual([{ count: 1 }, { count: 2 }, { count: 3 }]);
});

it('a message that waits for a blocked process keeps no slab of the buffer pool alive', () => {
  const socket = new Socket();
  const write = vi.spyOn(socket, 'write').mockReturnValue(false);
  new MessageSocket<object, object>(socket, () => undefined).send({ count: 1 });
  const bytes = write.mock.lastCall?.[0] as Buffer;
  expect(bytes.buffer.byteLength).toBe(bytes.length);
});
