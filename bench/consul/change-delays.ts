/** Measures how long a change takes to reach a client that waits for it at the same agent. */

import { Agent, request } from 'node:http';
import { service } from './asked-agent.ts';

const waitMs = 10_000;

/** Changes the status of one instance again and again. Returns how long each change took in milliseconds. */
export async function changeDelays(http: string, changes: number): Promise<readonly number[]> {
  const agent = new Agent({ keepAlive: true });
  const ask = (method: 'GET' | 'PUT', path: string): Promise<number> =>
    new Promise((resolve, reject) => {
      const asked = request(`http://${http}/v1/${path}`, { method, agent }, (response) => {
        if (response.statusCode !== 200) reject(new Error(`${path}: ${response.statusCode}`));
        const index = Number(response.headers['x-consul-index']);
        response.resume().on('end', () => resolve(index));
      });
      asked.on('error', reject).end();
    });
  const list = `health/service/${service}`;
  const delays: number[] = [];
  let index = await ask('GET', list);
  for (let change = 0; change < changes; change += 1) {
    const waiting = ask('GET', `${list}?index=${index}&wait=${waitMs}ms`);
    // Gives the one that waits time to arrive.
    await ask('GET', 'status/leader');
    const startedAt = performance.now();
    const status = change % 2 === 0 ? 'warn' : 'pass';
    const changed = ask('PUT', `agent/check/${status}/service:${service}-0`);
    const next = await waiting;
    if (next <= index) throw new Error('a change has not woken its client');
    delays.push(performance.now() - startedAt);
    await changed;
    // Consul may report one change twice.
    index = await ask('GET', list);
  }
  agent.destroy();
  return delays;
}
