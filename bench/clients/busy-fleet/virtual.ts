/** Plays a scene in virtual time, because queues need many requests to show their tail. */

import { reportStatus } from '../../../src/clients/balancing/measurement.ts';
import type { AttemptResult } from '../../../src/clients/balancing/measurement.ts';
import { DeadlineQueue } from '../../../src/core/deadline-queue.ts';
import { seededRandom } from '../../../src/utils/random.ts';
import { instanceAt } from '../../../test/support/fakes/fake-registry.ts';
import { arrivalsOf, outcomeOf, serversOf } from './model.ts';
import type { Arrival, Clock, Outcome } from './model.ts';
import type { Client, Rule } from './rules.ts';
import type { Scene } from './scenes.ts';

export function playVirtual(scene: Scene, rule: Rule, seed: number): Outcome {
  let now = 0;
  const events = new DeadlineQueue<() => void>();
  const clock: Clock = { now: () => now, after: (ms, run) => events.arm(now + ms, run) };
  const [serve, random] = [serversOf(scene, clock), seededRandom(seed + 1)];
  const all = Array.from({ length: scene.count }, (_, port) =>
    instanceAt({ port, weight: scene.weights?.[port] ?? 1 }),
  );
  const early = all.slice(scene.late);
  const clients: ({ readonly choose: Client; sent: number } | undefined)[] = [];
  const times: (number | undefined)[] = [];
  const send = (arrival: Arrival): void => {
    const client = (clients[arrival.client] ??= { choose: rule(clock.now, random), sent: 0 });
    if (++client.sent === scene.life) clients[arrival.client] = undefined;
    const [{ port }, measurement] = client.choose(now < scene.from ? early : all);
    let [status, isOver] = [0, false];
    const end = (result: AttemptResult): void => {
      if (isOver) return;
      isOver = true;
      if (status < 400) measurement?.end(result);
      const isGood = status === 200 && result === 'success';
      const ms = now - arrival.at - arrival.pollMs - arrival.bodyMs;
      if (arrival.at >= scene.from) times.push(isGood ? ms : undefined);
    };
    clock.after(scene.timeoutMs, () => {
      // The timeout does not cover a stream that has begun.
      if (status === 0 || arrival.bodyMs === 0) end('unanswered');
    });
    serve(port, arrival, {
      head: (code) => {
        if (!isOver) reportStatus(measurement, (status = code));
      },
      end: (isWhole) => end(isWhole ? 'success' : 'failure'),
    });
  };
  for (const arrival of arrivalsOf(scene, seed)) clock.after(arrival.at, () => send(arrival));
  while (events.size > 0) {
    now = events.next;
    events.takeDue(now)?.();
  }
  return outcomeOf(times);
}
