import { connect, createServer } from 'node:net';
import { PassThrough } from 'node:stream';
import { event, host, portOf } from './helpers.mjs';

/** Calls `fail`, and returns the first `count` uncaught exceptions. */
function uncaught(count, fail) {
  return new Promise((resolve) => {
    const errors = [];
    process.on('uncaughtException', function listener(error) {
      if (errors.push(error) < count) return;
      process.off('uncaughtException', listener);
      resolve(errors);
    });
    fail();
  });
}

export const programs = {
  'many errors of streams in one step': async () => {
    const destroy = (_, index) => new PassThrough().destroy(new Error(`${index}`));
    const errors = await uncaught(8, () => setTimeout(() => Array.from({ length: 8 }, destroy)));
    return errors.map(({ message }) => message);
  },

  'a rejection without a reason': async () => {
    const [{ name, code }] = await uncaught(1, () => void Promise.reject());
    return [name, code];
  },

  'a connection whose listener has thrown': async () => {
    const server = createServer();
    const client = connect(await portOf(server), host);
    const peer = await event(server, 'connection');
    peer.once('data', (data) => JSON.parse(data));
    const [{ name }] = await uncaught(1, () => client.write('no JSON'));
    client.write('more');
    return [name, `${await event(peer, 'data')}`];
  },
};
