/** The span of a call by name belongs to the request that made the call, whatever the call has waited for. */
// @module-tag io

import { once } from 'node:events';
import { get } from 'node:http';

import { connectivityState, Metadata, status } from '@grpc/grpc-js';
import { interceptors, request } from 'undici';
import { afterEach, describe, expect, it, onTestFinished } from 'vitest';

import { RegistryAgent } from '../../../../src/clients/http/index.ts';
import { exportSpans } from '../../../../src/diagnostics/opentelemetry/index.ts';
import { FakeRegistry } from '../../../support/fakes/fake-registry.ts';
import { KeptSpans } from '../../../support/results/kept-spans.ts';
import { waitFor } from '../../../support/results/wait-for.ts';
import { dispatcherOf, start, url } from '../../clients/dispatchers.ts';
import * as grpc from '../../clients/grpc-echo.ts';
import { registryOf } from '../../../support/clients/servers.ts';

/** Makes `call` in each of three traces, and expects `count` client spans in each of them. */
async function expectSpansOfEach(
  count: number,
  call: () => Promise<unknown>,
  meanwhile = () => {},
) {
  using kept = new KeptSpans();
  using _exporting = exportSpans(kept.tracer);
  const calls = [1, 2, 3].map(() =>
    kept.tracer.startActiveSpan('request', (span) => call().then(() => span.spanContext().spanId)),
  );
  meanwhile();
  const parents = await Promise.all(calls);
  await waitFor(() => kept.spans.length === 3 * count);
  const children = Object.groupBy(kept.spans, (span) => span.parentSpanContext?.spanId ?? '');
  expect(parents.map((parent) => children[parent]?.length)).toEqual([count, count, count]);
}

describe('a gRPC call stays in its trace', () => {
  afterEach(grpc.closeAll);

  async function clientOf(...given: [options?: object, path?: string, resolving?: object]) {
    const registry = new FakeRegistry();
    registry.set([(await grpc.start('one')).instance]);
    return grpc.clientOf(registry, ...given);
  }

  it.each([{}, { loadBalancer: 'pick_first' }])('on a new channel (%j)', async (resolving) => {
    const client = await clientOf({}, 'log', resolving);
    await expectSpansOfEach(1, () => grpc.say(client, 'x'));
  });

  it('on a channel that has become idle', { tags: 'long' }, async () => {
    const client = await clientOf({ 'grpc.client_idle_timeout_ms': 1_000 });
    await grpc.say(client, 'x');
    await waitFor(() => client.getChannel().getConnectivityState(false) === connectivityState.IDLE);
    await expectSpansOfEach(1, () => grpc.say(client, 'x'));
  });

  it('while the service has no instance', async () => {
    const [registry, { instance }] = [new FakeRegistry(), await grpc.start('one')];
    const client = grpc.clientOf(registry);
    await expectSpansOfEach(
      1,
      () => grpc.say(client, 'x', 5_000, new Metadata({ waitForReady: true })),
      () => void setImmediate(() => registry.add(instance)),
    );
  });

  it('when grpc-js retries it', async () => {
    const registry = new FakeRegistry();
    registry.set([(await grpc.start('one', {}, false, status.ABORTED)).instance]);
    const retryPolicy = {
      maxAttempts: 2,
      initialBackoff: '0.01s',
      maxBackoff: '0.01s',
      backoffMultiplier: 1,
      retryableStatusCodes: ['ABORTED'],
    };
    const config = JSON.stringify({ methodConfig: [{ name: [{}], retryPolicy }] });
    const client = grpc.clientOf(registry, { 'grpc.service_config': config });
    await expectSpansOfEach(2, () => grpc.outcome(client));
  });
});

describe('a request on a connection that another request has opened stays in its trace', () => {
  it.each([
    ['redirects', 307, interceptors.redirect({ maxRedirections: 1 })],
    ['retries', 503, interceptors.retry({ minTimeout: 1 })],
  ])('when undici %s it', async (_, code, interceptor) => {
    const seen = new Set<unknown>();
    const server = await start('one', ({ headers: { call } }, response) => {
      response.writeHead(seen.has(call) ? 200 : code, { location: '/again' }).end();
      seen.add(call);
    });
    const dispatcher = dispatcherOf(registryOf(server), { connectionsMax: 1 }).compose(interceptor);
    let calls = 0;
    await expectSpansOfEach(2, () => request(url, { dispatcher, headers: { call: `${calls++}` } }));
  });

  it('when it waits in the queue of a node:http agent', async () => {
    const agent = new RegistryAgent(registryOf(await start('one')).asRegistry(), { maxSockets: 1 });
    onTestFinished(() => agent.destroy());
    await expectSpansOfEach(1, () =>
      once(
        get(url, { agent }, (answer) => answer.resume()),
        'close',
      ),
    );
  });
});
