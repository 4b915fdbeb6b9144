/** Sends requests with one of the three clients, each with its default options, and records their outcomes. */

import { once } from 'node:events';
import { request } from 'node:http';
import { text } from 'node:stream/consumers';
import { Client, credentials } from '@grpc/grpc-js';
import { watchDestinations } from './destinations.mjs';
import { answerEnd, methodOf } from './servers.mjs';

const timeoutMs = 15_000;
const origin = 'http://web.service.folkmoot';

/**
 * Each returns a function that sends one request, calls `begun` when the answer's headers arrive, and resolves with the
 * body of the answer.
 */
const clients = {
  async undici(registry, load) {
    const dispatcher = (await load('folkmoot/undici')).registryDispatcher(registry);
    return async (method, path, begun) => {
      const signal = AbortSignal.timeout(timeoutMs);
      const { body } = await dispatcher.request({ origin, method, path, signal });
      begun();
      return body.text();
    };
  },
  async 'node:http'(registry, load) {
    const agent = new (await load('folkmoot/http')).RegistryAgent(registry);
    return async (method, path, begun) => {
      const sent = request(origin + path, {
        agent,
        method,
        signal: AbortSignal.timeout(timeoutMs),
      });
      const [response] = await once(sent.end(), 'response');
      begun();
      // Later errors also end the body, which reports them.
      sent.on('error', () => undefined);
      return text(response);
    };
  },
  async gRPC(registry, load) {
    (await load('folkmoot/grpc')).registerResolver(registry);
    // In gRPC, a retry policy is what declares a method idempotent.
    const retryPolicy = {
      maxAttempts: 3,
      initialBackoff: '0.01s',
      maxBackoff: '0.1s',
      backoffMultiplier: 2,
      retryableStatusCodes: ['UNAVAILABLE'],
    };
    const methodConfig = [{ name: [{ service: 'bench.Web', method: 'GET' }], retryPolicy }];
    const config = { loadBalancingConfig: [{ round_robin: {} }], methodConfig };
    const client = new Client('folkmoot:///grpc', credentials.createInsecure(), {
      'grpc.service_config': JSON.stringify(config),
      'grpc.enable_http_proxy': 0,
    });
    return (method, path, begun) => {
      const options = { deadline: Date.now() + timeoutMs };
      const write = (target) => Buffer.from(target);
      const { path: name } = methodOf(method);
      const call = client.makeServerStreamRequest(name, write, String, path, options);
      return text(call.on('metadata', begun));
    };
  },
};

/** Returns the commands of a caller process. */
export async function callerOf(client, registry, load, now) {
  const destinations = watchDestinations(client, now);
  const send = await clients[client](registry, load);
  const calls = [];
  let count = 0;
  let pace;
  const call = async (work, methods) => {
    count += 1;
    const method = methods[count % methods.length];
    const id = `${client}-${count}`;
    const sentAt = now();
    let hasBegun = false;
    const error = await send(method, `/${work}/${id}`, () => (hasBegun = true)).then(
      (body) => (body.endsWith(answerEnd) ? undefined : 'cut off'),
      ({ code, message }) => String(code ?? message),
    );
    return { id, method, sentAt, tookMs: now() - sentAt, hasBegun, error };
  };
  return {
    send({ work, methods, count: wanted }) {
      for (let index = 0; index < wanted; index += 1) calls.push(call(work, methods));
    },
    keepSending({ methods, everyMs }) {
      pace = setInterval(() => calls.push(call('quick', methods)), everyMs);
    },
    lastSentTo: (ip) => destinations.get(ip),
    finish() {
      clearInterval(pace);
      return Promise.all(calls.splice(0));
    },
  };
}
