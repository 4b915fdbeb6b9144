/** A check that an agent cannot run keeps its service critical, until the cause has ended. */

import { describe, expect, it } from 'vitest';

import type { ServiceEditor } from '../../../src/registry/own-services/service-editor.ts';
import { startAgentAndReader } from '../../support/simulation/agent-and-reader.ts';

const ttl = (id: string, more = {}) => ({ name: id, id, ttlMs: 3_600_000, ...more });
const passing = { initialStatus: 'passing' } as const;
const db = { service: 'db', id: 'db', port: 80, checks: [] };
const web = { service: 'web', id: 'web', port: 81, checks: [] };
const dbLine = 'db db:80 [] serving';
const webLine = 'web web:81 [] serving';

describe.each([
  [
    'a service',
    'web',
    { services: [db, { ...web, checks: [ttl('up', passing)] }], nodeChecks: [] },
  ],
  ['the node', '', { services: [db, web], nodeChecks: [ttl('up', passing)] }],
])('a check that the files give to %s', (_, owner, files) => {
  async function displaced() {
    const agent = await startAgentAndReader(files);
    await agent.own((editor) => editor.removeCheck('up'));
    await agent.own((editor) => editor.put(client, { keepChecks: true }));
    agent.seen.length = 0;
    return agent;
  }
  const client = { service: 'api', id: 'api', checks: [ttl('up', passing)] };
  type Agent = Awaited<ReturnType<typeof displaced>>;
  const status = ({ lines }: Agent) =>
    lines('reader')
      .find((line) => line.startsWith(owner || 'node'))
      ?.match(/\w+=\w+/g);
  const offers = ({ seen }: Agent) =>
    seen.filter(({ service }) => service === 'web').flatMap(({ ports }) => ports);

  it('does not move to another service, even after a client has replaced it', async () => {
    const { own } = await startAgentAndReader(files);
    const move = (editor: ServiceEditor) => editor.putCheck('db', ttl('up'));
    await expect(own(move)).rejects.toThrow(/files/);
    await own((editor) => editor.putCheck(owner, ttl('up', { name: 'other' })));
    await expect(own(move)).rejects.toThrow(/files/);
  });

  it('stays away if a client only removes it', async () => {
    const agent = await startAgentAndReader(files);
    await agent.own((editor) => editor.removeCheck('up'));
    expect(agent.lines('reader')).toEqual([dbLine, webLine]);
  });

  it('is critical while a client has its id, also after a reload and a lost thread', async () => {
    const agent = await displaced();
    expect(status(agent)).toEqual(['up=critical']);
    await expect(agent.reload(files)).rejects.toThrow(/has that id/);
    await agent.loseThread();
    const ownerId = await agent.own(async (editor) => editor.get(owner)?.id ?? editor.all[0]?.id);
    expect(JSON.stringify(await agent.outputs(ownerId ?? ''))).toContain("given its id 'up'");
    const id = agent.checkIds().get(`${ownerId} up`) ?? '';
    const report = agent.own(async (editor) => editor.get(ownerId ?? '')?.report('up', 'passing'));
    await expect(report).rejects.toThrow(/TTL check/);
    await expect(agent.own((editor) => editor.putCheck('db', ttl(id)))).rejects.toThrow(/files/);
    expect([status(agent), offers(agent)]).toEqual([['up=critical'], []]);
  });

  it.each<[string, (agent: Agent) => Promise<unknown>]>([
    ['the client removes its check', ({ own }) => own((editor) => editor.removeCheck('up'))],
    ['the client removes its service', ({ own }) => own((editor) => editor.remove('api'))],
    ['the agent restarts', ({ restart }) => restart()],
  ])('takes reports again when %s', async (_cause, end) => {
    const agent = await displaced();
    await end(agent);
    expect([status(agent), offers(agent)]).toEqual([['up=critical'], []]);
    await agent.own(async (editor) => editor.check('up')?.registration.report('up', 'passing'));
    expect(status(agent)).toEqual(['up=passing']);
  });

  it.each(['up', 'other'])('makes way for the check %s that brings the id back', async (name) => {
    const agent = await displaced();
    await agent.own((editor) => editor.putCheck(owner, ttl('up', { name })));
    expect(status(agent)).toEqual([`${name}=passing`]);
  });

  it('runs again, without the reason, when the files give it another id', async () => {
    const agent = await displaced();
    const checks = [ttl('up', { ...passing, id: 'new' })];
    await agent.reload(owner ? { services: [{ ...web, checks }] } : { nodeChecks: checks });
    const id = await agent.own(async (editor) => editor.check('new')?.registration.id ?? '');
    expect(JSON.stringify(await agent.outputs(id))).not.toContain('suspended');
    expect(status(agent)).toEqual(['up=critical']);
  });

  it('goes when the files drop it', async () => {
    const agent = await displaced();
    await agent.reload({ services: [db, web] });
    expect(agent.lines('reader')).toEqual(['api api:0 [] serving up=passing', dbLine, webLine]);
  });
});

it('a refused reload takes no running service out for the id of a new check', async () => {
  const { own, reload, lines } = await startAgentAndReader({ services: [web], nodeChecks: [] });
  await own((editor) => editor.put({ ...db, checks: [ttl('up')] }, { keepChecks: true }));
  const refused = reload({ services: [{ ...web, checks: [ttl('up')] }] });
  await expect(refused).rejects.toThrow(/has that id/);
  await own((editor) => editor.putCheck('db', ttl('more')));
  expect(lines('reader')).toContain(webLine);
});

it("a start finds a free id for a client's check, whichever ids are taken", async () => {
  const agent = await startAgentAndReader({ services: [db], nodeChecks: [] });
  await agent.own((editor) => editor.putCheck('db', ttl('up')));
  await agent.own((editor) => editor.putCheck('', ttl('service:db')));
  const services = [db, { ...web, checks: [ttl('up'), ttl('service:db:up')] }];
  await expect(agent.reload({ services })).rejects.toThrow(/has that id/);
  await agent.restart();
  expect(agent.checkIds().get('db up')).toBe('service:db:up:2');
});

describe.each([
  ["a client's service", 'db'],
  ['a service of the files', 'web'],
  ['the node', ''],
])('a stored script of %s, after a start that allows no scripts,', (_, owner) => {
  const script = { name: 'disk', id: 'disk', script: ['check-disk'], deregisterCriticalAfterMs: 1 };
  const files = { services: [web], nodeChecks: [] };
  const statuses = (lines: string[]) => lines.join().match(/\w+=\w+/g) ?? [];

  async function barred() {
    const agent = await startAgentAndReader(files);
    await agent.own((editor) => editor.put(db, { keepChecks: true }));
    await agent.own((editor) => editor.putCheck(owner, ttl('disk', passing)));
    // The simulator runs no scripts, so the script gets into the file in the place of a passing check.
    agent.editDisk((text) => text.replace(/\{"name":"disk"[^}]*\}/, JSON.stringify(script)));
    await agent.restart();
    return agent;
  }

  it('is critical with the reason, and stays in the file as it was', async () => {
    const { own, outputs, lines, disk, reload, restart } = await barred();
    await reload(files);
    await restart();
    expect(statuses(lines('reader'))).toEqual(['disk=critical']);
    const id = await own(async (editor) => editor.check('disk')?.registration.id ?? '');
    expect(JSON.stringify(await outputs(id))).toContain('enable_script_checks is not set');
    expect(disk()).toContain(JSON.stringify(script));
  });

  it('can be replaced and removed', async () => {
    const { own, lines, disk } = await barred();
    await own((editor) => editor.putCheck(owner, ttl('disk')));
    await own(async (editor) => editor.check('disk')?.registration.report('disk', 'passing'));
    expect(statuses(lines('reader'))).toEqual(['disk=passing']);
    await own((editor) => editor.removeCheck('disk'));
    expect(disk()).not.toContain('disk');
  });
});

describe.each([
  ['a service of the files', 'web', `${webLine} up=passing`],
  ['the node', '', 'node disk=passing'],
])('the checks that clients have added to %s', (_, owner, line) => {
  const files = {
    services: [{ ...web, checks: [ttl('up', passing)] }],
    nodeChecks: [ttl('disk', passing)],
  };

  it.each([
    ['checksMax', 1],
    ['recordBytesMax', 1_024],
  ])('are suspended while %s is too low for them', async (limit, low) => {
    const limits: Record<string, number> = {};
    const { own, restart, lines, seen } = await startAgentAndReader(files, limits);
    const added = ttl('added', { notes: 'x'.repeat(1_100) });
    await own((editor) => editor.putCheck(owner, added));
    limits[limit] = low;
    seen.length = 0;
    await restart();
    expect(seen.flatMap(({ ports }) => ports)).toEqual([]);
    expect(lines('reader')).toContain(`${line} added=critical`);
    delete limits[limit];
    await restart();
    await own(async (editor) => editor.check('added')?.registration.report('added', 'passing'));
    expect(lines('reader')).toContain(`${line} added=passing`);
  });

  it('leave a maintenance behind if even their names do not fit', async () => {
    const limits: Record<string, number> = {};
    const { own, restart, lines } = await startAgentAndReader(files, limits);
    await own((editor) => editor.putCheck(owner, ttl('x'.repeat(1_020), passing)));
    limits['recordBytesMax'] = 1_024;
    await restart();
    expect(lines('reader')).toEqual(['node disk=passing', 'web web:81 [] maintenance up=passing']);
  });
});
