/** packaging/kubernetes and the source `provider=k8s`, with a real API server, its controllers and CoreDNS. */
// @module-tag long

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';

import { Child } from '../support/processes/child.ts';
import { Cluster, manifests, nodeNames } from '../support/kubernetes/cluster.ts';
import { apiPort, missingForKubernetes, namespace } from '../support/kubernetes/control-plane.ts';
import { inNamespace } from '../support/kubernetes/pod.ts';
import type { Pod } from '../support/kubernetes/pod.ts';
import { folderUntil } from '../support/machine/temporary-folder.ts';
import { waitFor } from '../support/results/wait-for.ts';

const lacking = missingForKubernetes.length > 0 ? ` (no ${missingForKubernetes.join(', ')})` : '';

let cluster: Cluster;
let applied: { stdout: string; stderr: string };

const logs = () => cluster.podsOf('log') as [Pod, Pod, Pod];
const agents = () => cluster.podsOf('folkmoot-agent') as [Pod, Pod];

async function read(agent: Pod, path: string) {
  // Pods reach an agent by the name of its Service.
  const headers = {
    host: 'folkmoot-agent:8500',
    'x-consul-token': cluster.secret['http-read-token'],
  };
  return JSON.parse((await agent.ask('http', `/v1/${path}`, { headers })).text);
}

async function instancesAt(agent: Pod, service: string): Promise<string[]> {
  const entries: { Node: { Node: string } }[] = await read(
    agent,
    `health/service/${service}?passing`,
  );
  return entries.map(({ Node }) => Node.Node).sort();
}

/** Looks up each of the settings with a token of the service account, and returns the addresses or the error. */
async function lookUp(...settings: Record<string, string>[]): Promise<(string[] | string)[]> {
  const accountFolder = folderUntil(onTestFinished);
  const { plane } = cluster;
  const path = `${inNamespace}/serviceaccounts/folkmoot/token`;
  const { token } = (await plane.ask<{ status: { token: string } }>('POST', path, {})).status;
  for (const [name, text] of Object.entries({ token, namespace, 'ca.crt': plane.ca })) {
    writeFileSync(join(accountFolder, name), text);
  }
  const variables = { KUBERNETES_SERVICE_HOST: plane.host.ip, KUBERNETES_SERVICE_PORT: apiPort };
  const program = `
    const { kubernetesSource } = await import('${new URL('../../src/seeds/kubernetes.ts', import.meta.url).href}');
    for (const each of ${JSON.stringify(settings)}) {
      const source = kubernetesSource(new Map(Object.entries(each)), ${JSON.stringify({ variables, accountFolder })});
      console.log(JSON.stringify(await source(new AbortController().signal).catch(({ message }) => message)));
    }`;
  const args = ['--no-warnings', '--input-type=module', '--eval', program];
  await using child = new Child({ command: process.execPath, args, prefix: plane.host.prefix });
  await child.ended;
  expect(child.process.exitCode, child.text()).toBe(0);
  return child.lines.map((line) => JSON.parse(line));
}

// The tests share one cluster, and each leaves it whole.
describe.skipIf(lacking !== '')(`the manifests, on Kubernetes${lacking}`, () => {
  beforeAll(async () => {
    cluster = await Cluster.start(6);
    applied = await cluster.plane.kubectl('apply', '--validate=strict', '--filename', manifests);
    cluster.runPods(5);
    await cluster.until(
      'five pods are ready',
      () => cluster.pods.filter((pod) => pod.isReady).length === 5,
    );
  });
  afterAll(() => cluster?.[Symbol.asyncDispose]());

  it('are accepted without a warning where the restricted pod security is demanded', () => {
    expect(applied.stdout.match(/ created$/gm)).toHaveLength(8);
    expect(applied.stderr).toBe('');
  });

  it('have a StatefulSet that is accepted there too', async () => {
    const flags = ['--dry-run=server', '--validate=strict'];
    const folder = join(manifests, 'partitioned-log');
    const { stdout, stderr } = await cluster.plane.kubectl('apply', ...flags, '--filename', folder);
    expect([stdout.match(/ created /g)?.length, stderr]).toEqual([3, '']);
  });

  it('make one cluster of pods that start together, by DNS and by the API server', async () => {
    const names = logs().map(({ name }) => name);
    expect([names.length, agents().length]).toEqual([3, 2]);
    for (const agent of agents()) {
      await waitFor(async () => {
        const members: { Name: string }[] = await read(agent, 'agent/members');
        expect(members.map(({ Name }) => Name).sort()).toEqual([...names, ...nodeNames].sort());
        expect(await instancesAt(agent, 'log')).toEqual(names.sort());
        return true;
      });
    }
    await logs()[0].ask('http', '/records', { method: 'POST', body: 'a first record' });
    for (const pod of logs()) {
      await waitFor(async () =>
        (await pod.ask('http', '/records')).text.includes('a first record'),
      );
    }
  });

  it('run as a user without a name, with a read-only root, and pass the liveness probe', async () => {
    const [{ container, object, log }] = agents();
    await expect(container.exec('id', '--user', '--name')).rejects.toThrow('10001');
    await expect(container.exec('touch', '/file')).rejects.toThrow('Read-only file system');
    const command = object.spec.containers[0].livenessProbe.exec?.command ?? [];
    expect(await container.exec(...command)).toContain('encrypted = true');
    expect(log).not.toMatch(/"level":50|EROFS|EACCES|EPERM|FOLKMOOT_/);
  });

  it.each(['agent/monitor', 'event/list'])('refuse %s without a token', async (path) => {
    expect(await agents()[0].ask('http', `/v1/${path}`)).toMatchObject({ status: 401 });
  });

  it('give an agent a folder in which it keeps a service through a kill', async () => {
    const [agent, other] = agents();
    const { status } = await agent.ask('http', '/v1/agent/service/register', {
      method: 'PUT',
      headers: { 'x-consul-token': cluster.secret['http-write-token'] },
      body: JSON.stringify({ Name: 'billing', Address: '198.18.7.200', Port: 80 }),
    });
    expect(status).toBe(200);
    await agent.container.child?.kill();
    agent.container.start();
    await waitFor(async () => 'billing' in (await read(agent, 'agent/services')));
    await waitFor(async () => (await instancesAt(other, 'billing')).length === 1);
  });

  it('let the service account list the pods of its namespace, and nothing else', async () => {
    const may = async (verb: string, resource: string, where = namespace) => {
      const user = `system:serviceaccount:${namespace}:folkmoot`;
      const review = await cluster.plane.ask<{ status: { allowed: boolean } }>(
        'POST',
        '/apis/authorization.k8s.io/v1/subjectaccessreviews',
        { spec: { user, resourceAttributes: { verb, resource, namespace: where } } },
      );
      return review.status.allowed;
    };
    expect(await may('list', 'pods')).toBe(true);
    const others = [may('get', 'pods'), may('watch', 'pods'), may('list', 'secrets')];
    expect(await Promise.all([...others, may('list', 'pods', 'default')])).not.toContain(true);
  });

  it('have the source select by label and field, and name what the server refuses', async () => {
    const [selected, onOneNode, invalid, forbidden] = await lookUp(
      { label_selector: 'folkmoot-cluster=main,app.kubernetes.io/name in (log, web)' },
      { field_selector: `spec.nodeName=${nodeNames[1]}`, port: '8301' },
      { label_selector: 'a==b==c' },
      { namespace: 'default' },
    );
    expect(new Set(selected)).toEqual(new Set(logs().map(({ host }) => host.ip)));
    expect(onOneNode).toEqual([expect.stringMatching(/^198\.18\.7\.\d:8301$/)]);
    expect(invalid).toMatch(/answered 400 .*check label_selector/);
    expect(forbidden).toMatch(/answered 403 .*cannot list resource "pods".*verbs: \["list"]/);
  });

  it('have the source page through another namespace that grants the same Role', async () => {
    const { plane } = cluster;
    const [core, rbac] = ['/api/v1/namespaces', '/apis/rbac.authorization.k8s.io/v1/namespaces'];
    const metadata = { name: 'many' };
    await plane.ask('POST', core, { metadata });
    const { rules } = await plane.ask<{ rules: object }>(
      'GET',
      `${rbac}/${namespace}/roles/folkmoot-seeds`,
    );
    await plane.ask('POST', `${rbac}/many/roles`, { metadata, rules });
    await plane.ask('POST', `${rbac}/many/rolebindings`, {
      metadata,
      roleRef: { kind: 'Role', ...metadata },
      subjects: [{ kind: 'ServiceAccount', name: 'folkmoot', namespace }],
    });
    await waitFor(() => plane.ask('GET', `${core}/many/serviceaccounts/default`));
    // One pod more than fits on a page of results. Only the first and the last have an address.
    const spec = { containers: [{ name: 'web', image: 'web' }] };
    const names = Array.from({ length: 251 }, (_, index) => `web-${100 + index}`);
    const create = (name: string) =>
      plane.ask('POST', `${core}/many/pods`, { metadata: { name }, spec });
    while (names.length > 0) await Promise.all(names.splice(0, 10).map(create));
    for (const [name, podIP] of Object.entries({ 'web-100': '198.18.9.1', 'web-350': 'fd00::9' })) {
      await plane.ask('PATCH', `${core}/many/pods/${name}/status`, { status: { podIP } });
    }
    expect(await lookUp({ namespace: 'many' })).toEqual([['198.18.9.1', 'fd00::9']]);
  });

  it('let a deleted pod leave the cluster, and its successor take over the log', async () => {
    const [pod, other] = logs();
    await pod.ask('http', '/records', { method: 'POST', body: 'a last record' });
    await cluster.plane.ask('DELETE', `${inNamespace}/pods/${pod.name}`);
    await cluster.until('the pod has ended', () => pod.container.child?.hasEnded === true);
    expect(pod.container.child?.process.exitCode, pod.log).toBe(0);
    const left = 3;
    await waitFor(async () => {
      const members: { Name: string; Status: number }[] = await read(agents()[1], 'agent/members');
      return members.find(({ Name }) => Name === pod.name)?.Status === left;
    });
    await cluster.until(
      'three pods are ready',
      () => logs().filter((each) => each.isReady).length === 3,
    );
    for (const each of [other, logs()[2]]) {
      await waitFor(async () =>
        (await each.ask('http', '/records')).text.includes('a last record'),
      );
    }
  });
});
