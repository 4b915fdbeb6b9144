/**
 * The caller of `fleet`: a member that sends GET and POST to the service `log`, through the registry's client
 * with its defaults. It keeps its rate however slowly answers come. At its parent's message it stops and reports.
 */

import { once } from 'node:events';
import { createNode } from 'folkmoot';
import { createRegistry } from 'folkmoot/registry';
import { registryDispatcher } from 'folkmoot/undici';

/** A request without an answer by then is lost. */
const timeoutMs = 10_000;

const { seeds, encryptKey, rate, postEvery } = JSON.parse(process.argv[2]);
const node = await createNode({ name: 'caller', label: 'log', seeds, encryptKey, minMembers: 2 });
const registry = await createRegistry(node);
await registry.ready();
const dispatcher = registryDispatcher(registry);
registry.follow('log', ({ address }) => console.log(`serving ${address}`));

const [written, failures, latenciesMs] = [[], [], []];
const underWay = new Set();

async function send(number) {
  const body = `record ${number}`;
  // A GET asks for the last ten records, so that its size stays the same.
  const request =
    number % postEvery === 0
      ? { method: 'POST', path: '/records', body }
      : { method: 'GET', path: '/records?from=-10' };
  const startedAt = performance.now();
  const timeout = new AbortController();
  const timer = setTimeout(() => timeout.abort(new Error('no answer in time')), timeoutMs);
  try {
    const origin = 'http://log.service.folkmoot';
    const response = await dispatcher.request({ ...request, origin, signal: timeout.signal });
    const text = await response.body.text();
    if (response.statusCode >= 300) throw new Error(`${response.statusCode} ${text}`);
    if (request.method === 'POST') written.push(body);
    latenciesMs.push(performance.now() - startedAt);
  } catch (error) {
    failures.push(`${new Date().toISOString()} ${request.method} ${number}: ${error.message}`);
  } finally {
    clearTimeout(timer);
  }
}

const startedAt = performance.now();
let sent = 0;
const sending = setInterval(() => {
  for (const due = ((performance.now() - startedAt) * rate) / 1_000; sent < due; sent += 1) {
    const request = send(sent).finally(() => underWay.delete(request));
    underWay.add(request);
  }
}, 50);
process.send('sending');

await once(process, 'message');
clearInterval(sending);
await Promise.all(underWay);
process.send({ sent, written, failures, latenciesMs });
