/** Retries by undici's own retry handler: where they go, and what limits them. */
// @module-tag io

import { Agent, interceptors, request, RetryAgent } from 'undici';
import type { Dispatcher } from 'undici';
import { describe, expect, it } from 'vitest';

import { registryInterceptor } from '../../../../src/clients/undici/index.ts';
import type { RegistryInterceptorOptions } from '../../../../src/clients/undici/index.ts';
import { errorCode } from '../../../../src/utils/error-message.ts';
import type { FakeRegistry } from '../../../support/fakes/fake-registry.ts';
import { closeAfterTest } from '../dispatchers.ts';
import { protocols } from '../protocols.ts';
import { registryOf } from '../../../support/clients/servers.ts';

const retry = { minTimeout: 1, maxTimeout: 1 };

type Compose = (registry: FakeRegistry, options: RegistryInterceptorOptions) => Dispatcher;

describe.each(protocols)('over $name', ({ url, pool, start, dispatcherOf, cut }) => {
  const failing = (name: string) => start(name, (_, response) => response.writeHead(503).end());

  /** Sends the first half of its file and hangs up. Sends the second half if it is asked for a range. */
  const cutting = (name: string, etag: string, onCut?: () => void) =>
    start(name, (incoming, response) => {
      if (incoming.headers.range !== undefined) {
        response.writeHead(206, { etag, 'content-range': 'bytes 1-1/2' }).end(name);
        return;
      }
      response.writeHead(200, { etag, 'content-length': 2 }).write(name, () => {
        cut(incoming);
        onCut?.();
      });
    });

  const download = async (dispatcher: Dispatcher) =>
    (await request(url, { dispatcher })).body.text();

  describe.each<[string, Compose]>([
    ['the interceptor', (...given) => dispatcherOf(...given).compose(interceptors.retry(retry))],
    ['RetryAgent', (...given) => new RetryAgent(dispatcherOf(...given), retry)],
    [
      'the interceptor around another',
      (...given) =>
        dispatcherOf(...given).compose(
          interceptors.redirect({ maxRedirections: 1 }),
          interceptors.retry(retry),
        ),
    ],
    [
      'the interceptor of a plain agent',
      (registry, options) => {
        const agent = new Agent(pool);
        closeAfterTest({ [Symbol.asyncDispose]: () => agent.destroy() });
        const byName = registryInterceptor(registry.asRegistry(), options);
        return agent.compose(byName, interceptors.retry(retry));
      },
    ],
  ])('a retry by %s', (_, compose) => {
    it('goes to an instance that has not failed the call', async () => {
      const servers = [await failing('a'), await failing('b'), await start('c')];
      const dispatcher = compose(registryOf(...servers), { strategy: 'random' });
      expect(await (await request(url, { dispatcher })).body.text()).toBe('c');
      expect(servers.map(({ requests }) => requests.length)).toEqual([1, 1, 1]);
    });

    it.each(['W/', ''])('resumes a download at its instance (ETag %s"…")', async (weak) => {
      const servers = [await cutting('a', `${weak}"a"`), await cutting('b', `${weak}"b"`)];
      expect(await download(compose(registryOf(...servers), {}))).toBe('aa');
    });

    it.each([
      { fate: 'dead', etag: 'W/"x"', outcome: 'ECONNREFUSED' },
      { fate: 'replaced', etag: 'W/"x"', outcome: 'ERR_INSTANCE_LOST' },
      { fate: 'dead', etag: '"x"', outcome: 'ab' },
    ])(
      'leaves a $fate instance only if the ETag $etag is strong',
      async ({ fate, etag, outcome }) => {
        const other = await cutting('b', etag);
        const first = await cutting('a', etag, () => {
          if (fate === 'dead') void first.kill();
          else registry.set([{ ...first.instance, epoch: 9 }, other.instance]);
        });
        const registry = registryOf(first, other);
        expect(await download(compose(registry, {})).catch(errorCode)).toBe(outcome);
      },
    );

    it('counts towards the retry budget', async () => {
      const servers = [await failing('a'), await failing('b')];
      const dispatcher = compose(registryOf(...servers), { retryBudget: true });
      for (let call = 0; call < 25; call += 1) {
        await expect(request(url, { dispatcher })).rejects.toMatchObject({
          code: 'ERR_OVERLOAD',
          details: { limit: 'retryBudget', statusCode: 503 },
        });
      }
      expect(servers.flatMap(({ requests }) => requests)).toHaveLength(30);
    });
  });

  it('a retry stays with the owner of its key', async () => {
    const servers = [await failing('a'), await start('b')];
    const keyed = dispatcherOf(registryOf(...servers), { rendezvousKey: () => 'ab' });
    const dispatcher = keyed.compose(interceptors.retry({ ...retry, maxRetries: 2 }));
    await expect(request(url, { dispatcher })).rejects.toMatchObject({ statusCode: 503 });
    expect(servers.map(({ requests }) => requests.length)).toEqual([3, 0]);
  });
});
