/** Fails a file that accepts a real connection, or starts a process or thread, without the tag `io`. */

import { subscribe, unsubscribe } from 'node:diagnostics_channel';

import { afterAll } from 'vitest';

/** The channels `net.client.socket` and `udp.socket` would also report the simulator's sockets. */
const channels = ['net.server.socket', 'child_process', 'worker_threads'];

const used = new Set<string | symbol>();
const note = (_: unknown, channel: string | symbol): void => void used.add(channel);
for (const channel of channels) subscribe(channel, note);

afterAll(() => {
  for (const channel of channels) unsubscribe(channel, note);
  if (used.size === 0) return;
  throw new Error(
    `This file does real I/O (${[...used].join(', ')}). Write "// @module-tag io" at its top.`,
  );
});
