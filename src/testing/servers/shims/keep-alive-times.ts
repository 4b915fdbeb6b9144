/** Reads the keep-alive that a socket has got from its options or from `setKeepAlive`. */

import { Socket } from 'node:net';

import type { KeepAliveTimes } from '../tcp/keep-alive.ts';

/** Without a delay, Node.js leaves all values to the system. */
const linuxDefaults: KeepAliveTimes = { idleMs: 7_200_000, intervalMs: 75_000, count: 9 };

/** Node.js keeps the values under symbols. */
const symbols = Object.getOwnPropertySymbols(new Socket().setKeepAlive(true));
const keys = ['', 'InitialDelay', 'Interval', 'Count'].map((part) =>
  symbols.find(({ description }) => description === `kSetKeepAlive${part}`),
);

export function keepAliveTimesOf(socket: Socket): KeepAliveTimes | undefined {
  const [isOn, idleSeconds = 0, intervalSeconds, count] = keys.map(
    (key) => key && (Reflect.get(socket, key) as number | undefined),
  );
  if (!isOn) return undefined;
  if (idleSeconds < 1) return linuxDefaults;
  return {
    idleMs: idleSeconds * 1_000,
    intervalMs: Math.max(1, intervalSeconds ?? 1) * 1_000,
    count: Math.max(1, count || 10),
  };
}
