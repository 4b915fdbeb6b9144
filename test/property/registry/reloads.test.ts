/** After any reloads, clients' changes, reports and restarts, an agent has what its files say, and misleads no reader. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';

import type { ServiceInput } from '../../../src/registry/api.ts';
import { cases } from '../../support/runner/cases.ts';
import { startAgentAndReader } from '../../support/simulation/agent-and-reader.ts';

const ids = ['i0', 'i1', 'i2', 'i3', 'i4'];
const checkIds = ['c0', 'c1', 'c2', 'c3'];
const ttlMs = 3_600_000;
const shuffled = (all: string[]) => fc.shuffledSubarray(all, { minLength: all.length });

/** There are four servers. Their ids and those of their checks change places. Some checks only share a name. */
const anyFiles = fc.record({
  ids: fc.oneof(fc.constant(ids), shuffled(ids)),
  checkIds: fc.oneof(fc.constant(checkIds), shuffled(checkIds)),
  servers: fc.array(fc.constantFrom('with id', 'with id', 'with name', 'with name', 'absent'), {
    minLength: 4,
    maxLength: 4,
  }),
  tag: fc.constantFrom('v1', 'v2'),
  nodeCheck: fc.constantFrom(undefined, undefined, 'n0', 'n1'),
});
type Files = typeof anyFiles extends fc.Arbitrary<infer T> ? T : never;

const changes = ['remove check', 'add check', 'move', 'deregister', 'maintenance'] as const;
const anyStep = fc.oneof(
  { weight: 4, arbitrary: fc.record({ kind: fc.constant('reload' as const), files: anyFiles }) },
  {
    weight: 6,
    arbitrary: fc.record({
      kind: fc.constantFrom('report', 'report', 'report', 'report node', ...changes),
      id: fc.constantFrom(...ids),
    }),
  },
  {
    weight: 2,
    arbitrary: fc.record({ kind: fc.constantFrom('restart', 'lose thread', 'register') }),
  },
);

function declarationsOf({ servers, tag, nodeCheck, ...files }: Files) {
  const services = servers.flatMap((form, at): ServiceInput[] => {
    if (form === 'absent') return [];
    const name = form === 'with id' ? (files.checkIds[at] ?? '') : 'alive';
    const check = { name, ttlMs, ...(form === 'with id' && { id: name }) };
    const [service, id] = [at < 3 ? 'web' : 'db', files.ids[at] ?? ''];
    return [{ service, id, port: 100 + at, tags: [tag], checks: [check] }];
  });
  return { services, nodeChecks: nodeCheck ? [{ name: nodeCheck, id: nodeCheck, ttlMs }] : [] };
}

interface Instance {
  readonly service: string;
  port: number;
  tags: readonly string[];
  /** The check of the files, and whether it passes. */
  check: { readonly name: string; passes: boolean } | undefined;
  hasAddedCheck: boolean;
  isInMaintenance: boolean;
}

class Model {
  instances = new Map<string, Instance>();
  nodeCheck: { readonly name: string; passes: boolean } | undefined;

  /** A status follows the server, or else the id, while the check keeps its name. What clients have done to an id stays with it. */
  reload(files: Files): void {
    const { services } = declarationsOf(files);
    const before = this.instances;
    const stays = (one: Instance) => services.some(({ port }) => port === one.port);
    this.instances = new Map([...before].filter(([id]) => id === 'client'));
    for (const { service, id = '', port = 0, tags = [], checks } of services) {
      const same = before.get(id)?.service === service ? before.get(id) : undefined;
      const server = before.values().find((one) => one.port === port);
      const from = server ?? (same && !stays(same) ? same : undefined);
      const name = checks?.[0]?.name ?? '';
      this.instances.set(id, {
        service,
        port,
        tags,
        check: { name, passes: from?.check?.name === name && from.check.passes },
        hasAddedCheck: same?.hasAddedCheck ?? false,
        isInMaintenance: same?.isInMaintenance ?? false,
      });
    }
    const passes = this.nodeCheck?.name === files.nodeCheck && this.nodeCheck?.passes === true;
    this.nodeCheck = files.nodeCheck && { name: files.nodeCheck, passes };
  }

  offered(service: string): number[] {
    if (this.nodeCheck?.passes === false) return [];
    return [...this.instances.values()]
      .filter(
        (one) => one.service === service && !one.isInMaintenance && one.check?.passes !== false,
      )
      .map(({ port }) => port);
  }

  get lines(): string[] {
    const status = (passes: boolean) => (passes ? 'passing' : 'critical');
    const lines = Array.from(this.instances, ([id, { service, port, tags, check, ...one }]) =>
      [
        `${id} ${service}:${port} [${tags.join()}] ${one.isInMaintenance ? 'maintenance' : 'serving'}`,
        ...(check ? [`${check.name}=${status(check.passes)}`] : []),
        ...(one.hasAddedCheck ? [`added-${id}=passing`] : []),
      ].join(' '),
    );
    const { nodeCheck } = this;
    return [
      ...lines,
      ...(nodeCheck ? [`node ${nodeCheck.name}=${status(nodeCheck.passes)}`] : []),
    ].sort();
  }
}

type Fixture = Awaited<ReturnType<typeof startAgentAndReader>>;

async function change({ own }: Fixture, model: Model, kind: string, id: string): Promise<void> {
  const one = model.instances.get(id);
  const check = kind === 'report node' ? model.nodeCheck : one?.check;
  if (kind.startsWith('report') && check !== undefined) {
    check.passes = !check.passes;
    const status = check.passes ? 'passing' : 'critical';
    const holder = (editor: Parameters<Parameters<Fixture['own']>[0]>[0]) =>
      kind === 'report' ? editor.get(id) : editor.check(check.name)?.registration;
    await own(async (editor) => holder(editor)?.report(check.name, status));
  }
  if (one === undefined) return;
  if (kind === 'remove check' && check !== undefined) {
    one.check = undefined;
    await own((editor) => editor.removeCheck(editor.get(id)?.specs[0]?.id ?? ''));
  } else if (kind === 'add check') {
    one.hasAddedCheck = true;
    const added = {
      name: `added-${id}`,
      id: `added-${id}`,
      ttlMs,
      initialStatus: 'passing',
    } as const;
    await own((editor) => editor.putCheck(id, added));
  } else if (kind === 'move') {
    Object.assign(one, { port: 900 + ids.indexOf(id), tags: [] });
    const moved = { service: one.service, id, port: one.port, checks: [] };
    await own((editor) => editor.put(moved, { keepChecks: true }));
  } else if (kind === 'deregister') {
    model.instances.delete(id);
    await own((editor) => editor.remove(id));
  } else if (kind === 'maintenance') {
    one.isInMaintenance = !one.isInMaintenance;
    await own(async (editor) => editor.get(id)?.maintenance(one.isInMaintenance));
  }
}

/** An id stays with its check, and passes to another service only if no other check of the files asks for it. */
function expectIdsKept(before: Map<string, string>, after: Map<string, string>): void {
  const sharing = [...after.keys()].filter((check) => check.endsWith(' alive'));
  const old = sharing.filter((check) => before.has(check));
  expect(old.map((check) => after.get(check))).toEqual(old.map((check) => before.get(check)));
  const fresh = sharing.length > 1 ? sharing.filter((check) => !before.has(check)) : [];
  expect(fresh.filter((check) => [...before.values()].includes(after.get(check) ?? ''))).toEqual(
    [],
  );
}

it('an agent has what its files and clients say, and no reader sees a state between two files', async () => {
  const anySteps = fc.array(anyStep, { minLength: 4, maxLength: 16, size: 'max' });
  const property = fc.property(anyFiles, anySteps, async (first, steps) => {
    const fixture = await startAgentAndReader(declarationsOf(first));
    const model = new Model();
    let files = first;
    model.reload(files);
    let idsOfFiles = fixture.checkIds();
    for (const step of steps) {
      const before = { web: model.offered('web'), db: model.offered('db') };
      fixture.seen.length = 0;
      if (step.kind === 'reload' || step.kind === 'restart') {
        if (step.kind === 'reload') files = step.files;
        await (step.kind === 'reload' ? fixture.reload(declarationsOf(files)) : fixture.restart());
        model.reload(files);
        expectIdsKept(idsOfFiles, fixture.checkIds());
        idsOfFiles = fixture.checkIds();
      } else if (step.kind === 'lose thread') await fixture.loseThread();
      else if ('id' in step) await change(fixture, model, step.kind, step.id);
      else {
        const client = { service: 'web', id: 'client', port: 7, tags: [] };
        model.instances.set('client', {
          ...client,
          check: undefined,
          hasAddedCheck: false,
          isInMaintenance: false,
        });
        await fixture.own((editor) => editor.put({ ...client, checks: [] }, { keepChecks: true }));
      }
      expect([fixture.lines('agent'), fixture.lines('reader')]).toEqual([model.lines, model.lines]);
      for (const { service, ports } of fixture.seen) {
        const [old, now] = [before[service], model.offered(service)];
        expect([...old, ...now]).toEqual(expect.arrayContaining(ports));
        const mustStay = step.kind === 'reload' && old.length > 0 && now.length > 0;
        expect(mustStay && ports.length === 0, `${service} was empty`).toBe(false);
      }
    }
  });
  await fc.assert(property, { numRuns: cases(200) });
});
