/** The source `provider=k8s` against a mock of the API server, for answers that a real one cannot be made to give. */

import { once } from 'node:events';
import { rmSync, writeFileSync } from 'node:fs';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';

import { describe, expect, it } from 'vitest';

import { kubernetesSource } from '../../../src/seeds/kubernetes.ts';
import { certificates } from '../../support/tls/certificates.ts';
import { temporaryFolder } from '../../support/machine/temporary-folder.ts';

type Handler = (url: URL, response: ServerResponse) => unknown;

/** A handler that returns an object answers with it. */
async function startApi(handle: Handler) {
  const requests: IncomingMessage[] = [];
  const server = createServer(certificates.server, (request, response) => {
    requests.push(request);
    const body = handle(new URL(request.url ?? '', 'https://localhost'), response);
    if (body !== undefined) response.end(JSON.stringify(body));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const account = temporaryFolder();
  const accountFolder = account.path;
  const write = (name: string, text: string) => writeFileSync(join(accountFolder, name), text);
  write('token', 'first');
  write('namespace', 'shop');
  write('ca.crt', certificates.ca);
  const variables: Record<string, string> = {
    KUBERNETES_SERVICE_HOST: '127.0.0.1',
    KUBERNETES_SERVICE_PORT: String((server.address() as AddressInfo).port),
  };
  return {
    server,
    requests,
    variables,
    accountFolder,
    write,
    source: (settings: Record<string, string> = {}) => {
      const lookUp = kubernetesSource(new Map(Object.entries(settings)), {
        variables,
        accountFolder,
      });
      return (signal = new AbortController().signal) => lookUp(signal);
    },
    [Symbol.dispose]() {
      server.close();
      server.closeAllConnections();
      account[Symbol.dispose]();
    },
  };
}

const running = (podIP: string) => ({ status: { phase: 'Running', podIP, hostIP: '10.9.0.1' } });

const annotated = (podIP: string, port: string) => ({
  ...running(podIP),
  metadata: { annotations: { 'consul.hashicorp.com/auto-join-port': port } },
  spec: {
    containers: [{}, { ports: [{ name: 'gossip', containerPort: 8301, hostPort: 18301 }] }],
    initContainers: [{ ports: [{ name: 'sidecar', containerPort: 8302 }] }],
  },
});

describe('the settings of provider=k8s', () => {
  it.each([
    [
      'labelselector',
      'a=b',
      "There is no option k8s.labelselector. Did you mean 'label_selector'?",
    ],
    ['kubeconfig', 'config', 'exec=kubectl get pods'],
    ['namespace', '../secrets', 'lowercase letters, digits and hyphens'],
    ['host_network', 'maybe', 'Use true or false.'],
    ['port', '65536', 'from 1 to 65535'],
  ])('refuse %s=%s at the start', (key, value, text) => {
    expect(() => kubernetesSource(new Map([[key, value]]))).toThrow(
      expect.objectContaining({ code: 'ERR_OPTION', message: expect.stringContaining(text) }),
    );
  });

  it("reach the server as they were written, and the namespace is the pod's unless one is given", async () => {
    const urls: URL[] = [];
    using api = await startApi((url) => (urls.push(url), { items: null }));
    const [labelSelector, fieldSelector] = ['app in (a, b),tier!=x', 'spec.nodeName=n&1'];
    await api.source({ namespace: '', kubeconfig: '', host_network: '' })();
    await api.source({
      namespace: 'other',
      label_selector: labelSelector,
      field_selector: fieldSelector,
    })();
    expect(urls.map((url) => [url.pathname, Object.fromEntries(url.searchParams)])).toEqual([
      ['/api/v1/namespaces/shop/pods', { limit: '250' }],
      ['/api/v1/namespaces/other/pods', { labelSelector, fieldSelector, limit: '250' }],
    ]);
  });
});

describe('a look-up of pods', () => {
  it('returns the pods that may gossip, ready or not, and none whose address may have been reused', async () => {
    const conditions = [{ type: 'Ready', status: 'False' }];
    using api = await startApi(() => ({
      items: [
        { status: { phase: 'Running', podIP: '10.0.0.1', conditions } },
        { status: { phase: 'Pending', podIP: '10.0.0.2' } },
        running('fd00:0::3'),
        { status: { phase: 'Pending' } },
        { status: { phase: 'Succeeded', podIP: '10.0.0.5' } },
        { status: { phase: 'Failed', podIP: '10.0.0.6' } },
        { ...running('10.0.0.7'), metadata: { deletionTimestamp: '2026-01-01T00:00:00Z' } },
        running('a-name'),
      ],
    }));
    expect(await api.source()()).toEqual(['10.0.0.1', '10.0.0.2', 'fd00::3']);
  });

  it.each([
    [{}, ['10.0.0.1', '10.0.0.2:9000', '[fd00::3]:8301', '10.0.0.4:8302']],
    [{ port: '7000' }, ['10.0.0.1:7000', '10.0.0.2:9000', '[fd00::3]:8301', '10.0.0.4:8302']],
    [{ host_network: 'True' }, ['10.9.0.1', '10.9.0.1:9000', '10.9.0.1:18301']],
  ])("takes the port from go-discover's annotation, with %j", async (settings, seeds) => {
    using api = await startApi(() => ({
      items: [
        running('10.0.0.1'),
        annotated('10.0.0.2', '9000'),
        annotated('fd00::3', 'gossip'),
        annotated('10.0.0.4', 'sidecar'),
        annotated('10.0.0.5', 'no-such-port'),
      ],
    }));
    expect(await api.source(settings)()).toEqual(seeds);
  });

  it('follows the pages of a list, past an empty one', async () => {
    const pages: Record<string, object> = {
      '': { items: [running('10.0.0.1')], metadata: { continue: 'a+/=' } },
      'a+/=': { items: [], metadata: { continue: 'b' } },
      b: { items: [running('10.0.0.2')], metadata: {} },
    };
    using api = await startApi((url) => pages[url.searchParams.get('continue') ?? '']);
    expect(await api.source()()).toEqual(['10.0.0.1', '10.0.0.2']);
  });

  it('sends the token that the kubelet wrote last, whatever editor saved it', async () => {
    using api = await startApi(() => ({ items: [] }));
    const lookUp = api.source();
    await lookUp();
    api.write('token', '\u{FEFF}second\r\n');
    await lookUp();
    const sent = api.requests.map(({ headers }) => headers.authorization);
    expect(sent).toEqual(['Bearer first', 'Bearer second']);
  });

  it('closes its connection when it is aborted', async () => {
    using api = await startApi((_url, response) => void response.write('{"items":['));
    const stop = new AbortController();
    const answer = api.source()(stop.signal);
    const [, response] = await once(api.server, 'request');
    stop.abort(new Error('no longer wanted'));
    await Promise.all([
      expect(answer).rejects.toThrow('no longer wanted'),
      once(response, 'close'),
    ]);
  });
});

describe('a look-up of pods fails with the cause', () => {
  it.each([
    [400, '{"message":"unable to parse"}', '400 (unable to parse): check label_selector'],
    [401, '{"message":"Unauthorized"}', "does not accept the service account's token"],
    [
      403,
      '{}',
      'namespace shop with the rule { apiGroups: [""], resources: ["pods"], verbs: ["list"] }',
    ],
    [410, '{"message":"continue is too old"}', 'answered 410 (continue is too old)'],
    [502, '<html>Bad Gateway</html>', 'answered 502'],
    [200, '<html>Sign in</html>', 'sent no list of pods'],
    [200, 'null', 'sent no list of pods'],
    [200, '{"items":[],"metadata":{"continue":"again"}}', 'more than 200 pages'],
  ])('at the answer %i %s', async (status, body, text) => {
    using api = await startApi((_url, response) => void response.writeHead(status).end(body));
    await expect(api.source()()).rejects.toThrow(text);
  });

  it('and sends no request while the server has asked it to wait', async () => {
    using api = await startApi(
      (_url, response) => void response.writeHead(429, { 'Retry-After': 120 }).end('{}'),
    );
    const lookUp = api.source();
    await expect(lookUp()).rejects.toThrow('answered 429');
    await expect(lookUp()).rejects.toThrow('asked to wait 120 s');
    expect(api.requests).toHaveLength(1);
  });

  it('at an answer without an end', async () => {
    const blanks = Buffer.alloc(1024 * 1024, ' ');
    using api = await startApi((_url, response) => {
      response.on('drain', () => response.write(blanks)).write(blanks);
    });
    await expect(api.source()()).rejects.toThrow('the answer has more than 67108864 bytes');
  });

  it("at a server that the cluster's authority did not sign, which gets no token", async () => {
    using api = await startApi(() => ({ items: [] }));
    api.write('ca.crt', certificates.client.cert);
    await expect(api.source()()).rejects.toThrow(
      /server at 127\.0\.0\.1:\d+ failed: .*certificate/,
    );
    expect(api.requests).toEqual([]);
  });

  it('at an IPv6 server that does not listen', async () => {
    using api = await startApi(() => ({ items: [] }));
    api.variables['KUBERNETES_SERVICE_HOST'] = '::1';
    await expect(api.source()()).rejects.toThrow(/server at \[::1]:\d+ failed: connect E/);
  });

  it('in a pod without a token, and outside a pod', async () => {
    using api = await startApi(() => ({ items: [] }));
    rmSync(join(api.accountFolder, 'token'));
    await expect(api.source()()).rejects.toThrow(/ENOENT.*automountServiceAccountToken: true/);
    delete api.variables['KUBERNETES_SERVICE_HOST'];
    await expect(api.source()()).rejects.toThrow('runs in no Kubernetes pod');
  });
});
