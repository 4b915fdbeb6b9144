/** What the programs share. They wait only for events, so that the speed of a real process changes no result. */

import { once } from 'node:events';

export const host = '127.0.0.1';
export const ignore = () => undefined;

export async function portOf(server) {
  await once(server.listen(0, host), 'listening');
  return server.address().port;
}

/** Unlike `once` of `node:events`, this does not reject at the event `error`. */
export const event = (emitter, name) => new Promise((resolve) => emitter.once(name, resolve));

/** Returns the code or the name of what `work` throws, or `'no error'`. */
export async function errorOf(work) {
  try {
    await work();
    return 'no error';
  } catch (error) {
    return error.code ?? error.name;
  }
}
