/** Plain HTTP requests to the Consul port of an embedded node, in a cluster of two. */

import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createNode, formatAddress } from 'folkmoot';
import type { FolkmootNode } from 'folkmoot';
import { serveConsulHttp } from 'folkmoot/consul-http';
import { createRegistry } from 'folkmoot/registry';
import type { Registration, Registry } from 'folkmoot/registry';
import { waitFor } from '../../support/results/wait-for.ts';

let node: FolkmootNode;
let other: FolkmootNode;
let services: Registry;
let base = '';

beforeAll(async () => {
  node = await createNode({ name: 'n1', bind: '127.0.0.1:0' });
  other = await createNode({ name: 'n2', bind: '127.0.0.1:0' });
  services = await createRegistry(other);
  const server = await serveConsulHttp(node, { listen: '127.0.0.1:0' });
  base = `http://${formatAddress(server.address)}/v1/`;
  await other.join([formatAddress(node.address)]);
});

afterAll(() => Promise.all([node.shutdown(), other.shutdown()]));

async function ask(path: string, init?: RequestInit) {
  const response = await fetch(base + path, init);
  const { status, headers } = response;
  return { status, index: headers.get('X-Consul-Index'), text: await response.text() };
}

const register = (body: object) =>
  ask('agent/service/register', { method: 'PUT', body: JSON.stringify(body) });

const serviceOf = async (id: string) => JSON.parse((await ask(`agent/service/${id}`)).text);

it.each([
  ['PUT', 'agent/force-leave/nobody', 'prune'],
  ['PUT', 'agent/service/register', 'replace-existing-checks'],
  ['GET', 'agent/members', 'wan'],
])('the HTTP port refuses %s %s with a misspelt ?%s', async (method, path, name) => {
  const init = { method, ...(method === 'PUT' && { body: '{ "Name": "misspelt" }' }) };
  const text = `Invalid value for ?${name}`;
  expect(await ask(`${path}?${name}=ture`, init)).toMatchObject({ status: 400, text });
});

it.each(['None', 'null', 'undefined'])(
  'reads the text "%s" in a boolean parameter as Consul does',
  async (value) => {
    const put = (path: string) =>
      ask(`agent/${path}`, { method: 'PUT', body: '{ "Name": "kept" }' });
    await register({ Name: 'kept', Check: { TTL: '1h' } });
    expect((await put(`service/register?replace-existing-checks=${value}`)).status).toBe(200);
    expect((await ask('agent/checks')).text).toContain('service:kept');
    await put('service/deregister/kept');
    expect((await put(`force-leave/nobody?prune=${value}`)).text).toContain('No node found');
    expect((await ask(`agent/members?wan=${value}`)).text).toContain('"n1.dc1"');
    expect((await ask(`health/service/kept?passing=${value}`)).status).toBe(400);
  },
);

describe('a blocking query for changes', () => {
  /** The next answer that differs, well before the test runs out of time. */
  const next = async (path: string, change: () => Promise<unknown>) => {
    const { index } = await ask(path);
    const waiting = ask(`${path}${path.includes('?') ? '&' : '?'}index=${index}&wait=5m`);
    await change();
    return JSON.parse((await waiting).text);
  };

  it('of a member returns when its last service goes, or its tags change', async () => {
    const path = 'catalog/node/n2';
    const registration = await services.register({ service: 'web', port: 80 });
    await waitFor(async () => (await ask(path)).text.includes('"web"'));
    expect(await next(path, () => registration.deregister())).toMatchObject({ Services: {} });
    const { Node } = await next(path, () => other.setTags({ role: 'db' }));
    expect(Node.Meta).toMatchObject({ role: 'db' });
  });

  it('of the services returns for each service that comes or goes, with or without tags', async () => {
    const path = 'catalog/services';
    let registration: Registration | undefined;
    const offer = async () => {
      registration = await services.register({ service: 'plain', port: 80 });
    };
    expect(await next(path, offer)).toMatchObject({ plain: [] });
    const tagged = await next(path, async () => registration?.update({ tags: ['v1'] }));
    expect(tagged).toMatchObject({ plain: ['v1'] });
    const untagged = await next(path, async () => registration?.update({ tags: [] }));
    expect(untagged).toMatchObject({ plain: [] });
    const inRack = await next(`${path}?node-meta=rack:7`, () => other.setTags({ rack: '7' }));
    expect(inRack).toMatchObject({ plain: [] });
    expect(await next(path, async () => registration?.deregister())).not.toHaveProperty('plain');
  });
});

describe('a blocking query', () => {
  const text = async (path: string) => (await ask(path)).text;

  it('with the hash of a service returns when the service changes or is deregistered', async () => {
    await register({ Name: 'hashed', Port: 1 });
    const { ContentHash } = await serviceOf('hashed');
    const path = `agent/service/hashed?hash=${ContentHash}`;
    expect(JSON.parse(await text(`${path}&wait=1ms`))).toMatchObject({ Port: 1 });
    const changed = text(`${path}&wait=5m`);
    await register({ Name: 'hashed', Port: 2 });
    expect(JSON.parse(await changed)).toMatchObject({ Port: 2 });
    const gone = ask(`agent/service/hashed?hash=${(await serviceOf('hashed')).ContentHash}`);
    await ask('agent/service/deregister/hashed', { method: 'PUT' });
    expect(await gone).toMatchObject({ status: 404, text: 'unknown service ID: hashed' });
  });

  it('for events of one name returns such events from any member', async () => {
    const { index } = await ask('event/list?name=deploy');
    const waiting = text(`event/list?name=deploy&index=${index}&wait=5m`);
    await other.emit('other', 'x');
    await other.emit('deploy', 'v2');
    const [event, ...rest] = JSON.parse(await waiting);
    expect(event).toMatchObject({ Name: 'deploy', Payload: 'djI=', Version: 1 });
    expect(rest).toEqual([]);
    const names = JSON.parse(await text('event/list')).map(({ Name }: { Name: string }) => Name);
    expect(names).toEqual(['other', 'deploy']);
  });
});

describe('a list', () => {
  it('has the entries that the filter selects, the nearest first', async () => {
    const registration = await services.register({ service: 'far', port: 80, meta: { v: '2' } });
    await register({ Name: 'far', ID: 'here', Port: 81, Meta: { v: '1' } });
    const nodes = async (path: string) => {
      const found = JSON.parse((await ask(path)).text) as { readonly Node: string }[];
      return found.map(({ Node }) => Node);
    };
    await waitFor(async () => (await nodes('catalog/service/far')).length === 2);
    expect(await nodes('catalog/service/far?near=n2')).toEqual(['n2', 'n1']);
    expect(await nodes('catalog/service/far?near=_agent')).toEqual(['n1', 'n2']);
    expect(await nodes('catalog/nodes?near=n2')).toEqual(['n2', 'n1']);
    const filter = encodeURIComponent('ServiceMeta.v matches "^[2-9]"');
    expect(await nodes(`catalog/service/far?filter=${filter}`)).toEqual(['n2']);
    expect(await ask('health/service/far?filter=Bogus+==+x')).toEqual({
      status: 500,
      index: '1',
      text: 'Failed to create boolean expression evaluator: Selector "Bogus" is not valid',
    });
    await registration.deregister();
  });

  it('of service names has only the names and tags of the instances that the filter selects', async () => {
    await register({ Name: 'shop', ID: 'blue', Tags: ['blue'], Meta: { scrape: 'yes' } });
    await register({ Name: 'shop', ID: 'green', Tags: ['green'] });
    const names = (filter: string) => ask(`catalog/services?filter=${encodeURIComponent(filter)}`);
    expect((await names('ServiceMeta.scrape == yes')).text).toBe('{"shop":["blue"]}');
    expect((await names('ServiceName == nothing')).text).toBe('{}');
    expect((await names('Bogus == x')).status).toBe(500);
  });
});

describe('a registration by HTTP', () => {
  it('replaces the service with the same id, including its address', async () => {
    await register({ Name: 'api', Port: 1, Address: '10.1.1.1' });
    expect(await serviceOf('api')).toMatchObject({ Address: '10.1.1.1', Port: 1 });
    await register({ Name: 'api', Port: 2 });
    expect(await serviceOf('api')).toMatchObject({ Address: '', Port: 2 });
    await register({ ID: 'api', Name: 'renamed', Port: 3 });
    expect(await serviceOf('api')).toMatchObject({ Service: 'renamed', Port: 3 });
  });

  it('keeps the checks that were added to it, unless asked to replace them', async () => {
    const put = (path: string, body?: object) =>
      ask(path, { method: 'PUT', ...(body && { body: JSON.stringify(body) }) });
    const checks = async () => Object.keys(JSON.parse((await ask('agent/checks')).text)).toSorted();
    const service = { Name: 'checked', Port: 1, Check: { TTL: '1m', Status: 'passing' } };
    await register(service);
    const added = { ID: 'more', Name: 'More', ServiceID: 'checked', TTL: '1m', Notes: 'n' };
    await put('agent/check/register', added);
    await register({ ...service, Port: 2 });
    expect(await checks()).toEqual(['more', 'service:checked']);
    expect(await put('agent/check/warn/more?note=slow')).toMatchObject({ status: 200 });
    const health = await ask('agent/health/service/id/checked');
    expect(health.status).toBe(429);
    expect(JSON.parse(health.text).Checks).toContainEqual(
      expect.objectContaining({ CheckID: 'more', Name: 'More', Notes: 'n', Output: 'slow' }),
    );
    await put('agent/service/register?replace-existing-checks=true', service);
    expect(await checks()).toEqual(['service:checked']);
    await put('agent/check/deregister/service:checked');
    expect(await checks()).toEqual([]);
    await put('agent/service/deregister/checked');
  });

  it('changes nothing if it is not valid', async () => {
    await register({ Name: 'kept', Port: 1 });
    expect((await register({ ID: 'kept', Name: 'other', Port: 65_536 })).status).toBe(400);
    expect(await serviceOf('kept')).toMatchObject({ Service: 'kept' });
  });

  it('is refused if it is too long, and the connection stays', async () => {
    for (let time = 0; time < 3; time += 1) {
      const body = 'x'.repeat(1_000_000);
      expect(await ask('agent/service/register', { method: 'PUT', body })).toMatchObject({
        status: 413,
        text: 'More than 65536 bytes',
      });
      expect((await ask('catalog/nodes')).status).toBe(200);
    }
  });
});

describe('text from other clients', () => {
  const hostile = `<script>alert("1")</script> 'é'\r\nSet-Cookie: a=b\0`;

  it('stays text in answers and headers', async () => {
    const response = await fetch(
      `${base}agent/health/service/name/${encodeURIComponent(hostile)}?format=text`,
    );
    expect(response.status).toBe(404);
    expect(response.headers.get('Set-Cookie')).toBeNull();
    const shown = hostile.replaceAll(/[é\r\n\0]/g, '?');
    expect(response.headers.get('X-Consul-Reason')).toBe(`ServiceName ${shown} Not Found`);
    const unknown = await fetch(`${base}agent/service/${encodeURIComponent(hostile)}`);
    expect(await unknown.text()).toBe(`unknown service ID: ${hostile}`);
    expect(unknown.headers.get('Content-Type')).toMatch('text/plain');
    expect(unknown.headers.get('X-Content-Type-Options')).toBe('nosniff');
  });

  it('comes back as it was given: tags, metadata, notes and outputs', async () => {
    const check = { TTL: '1m', Status: 'passing', Name: hostile, Notes: hostile };
    const service = { Name: 'text', Port: 1, Tags: [hostile], Meta: { a: hostile }, Check: check };
    expect(await register(service)).toMatchObject({ status: 200 });
    const note = encodeURIComponent(hostile);
    await ask(`agent/check/warn/service:text?note=${note}`, { method: 'PUT' });
    const [entry] = JSON.parse((await ask('health/service/text')).text);
    expect(entry.Service).toMatchObject({ Tags: [hostile], Meta: { a: hostile } });
    expect(entry.Checks[1]).toMatchObject({ Name: hostile, Notes: hostile, Output: hostile });
    const lists = ['catalog/services', 'internal/ui/services', 'prometheus/http_sd?service=text'];
    for (const list of lists) {
      expect(JSON.stringify(JSON.parse((await ask(list)).text))).toContain(
        JSON.stringify(hostile).slice(1, -1),
      );
    }
  });
});
