/** An instance that only waits on timers. Each contender has its own workers and queue in it. */

import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';
import type { Scene } from './scenes.ts';

export const workers = 12;

export interface Instance extends AsyncDisposable {
  readonly port: number;
  readonly weight: number;
}

/** Answers `/<contender>/<cost in ms>`, with its index in the header `x-instance`. */
export async function startInstance(
  index: number,
  scene: Scene,
  now: () => number,
): Promise<Instance> {
  const lanes = new Map<string, { busy: number; readonly queue: (() => void)[] }>();
  const work = async (contender: string, costMs: number): Promise<void> => {
    const lane = lanes.get(contender) ?? { busy: 0, queue: [] };
    lanes.set(contender, lane);
    if (lane.busy < workers) lane.busy += 1;
    else await new Promise<void>((resolve) => lane.queue.push(resolve));
    await pause(scene.takes?.(index === 0, costMs, now()) ?? costMs);
    const next = lane.queue.shift();
    if (next === undefined) lane.busy -= 1;
    else next();
  };
  const server = createServer({ keepAliveTimeout: 120_000 }, ({ url = '' }, response) => {
    const [, contender = '', cost] = url.split('/');
    const answer = (status: number): void =>
      void response.writeHead(status, { 'x-instance': index }).end();
    const refusal = scene.refuses?.(index === 0, now());
    if (refusal === undefined) void work(contender, Number(cost)).then(() => answer(200));
    else answer(refusal);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    port: (server.address() as AddressInfo).port,
    weight: scene.weights?.[index] ?? 1,
    [Symbol.asyncDispose]: async () => server.close().closeAllConnections(),
  };
}
