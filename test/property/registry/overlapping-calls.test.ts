/** Overlapping calls of the registry's API end as the same calls would one after the other. */

import { createServer } from 'node:net';
import type { Server } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';

import * as fc from 'fast-check';
import { expect, it } from 'vitest';

import type { FolkmootNode } from '../../../src/index.ts';
import { errorCode } from '../../../src/utils/error-message.ts';
import type { ServiceRecord } from '../../../src/model/services/service.ts';
import { createRegistry, dualRegistry } from '../../../src/registry/index.ts';
import type { Registration, Registry } from '../../../src/registry/index.ts';
import { startCluster } from '../../../src/testing/index.ts';
import { cases } from '../../support/runner/cases.ts';
import { FakeServer } from '../../support/fakes/fake-backend.ts';
import { openOn } from '../../support/fakes/side-by-side.ts';
import { size } from '../../support/runner/night.ts';

// A backend loads this module at its first registration. Virtual time would not wait for that.
await import('../../../src/checks/registrar.ts');

const ids = ['a', 'b'];
const ttl = (ttlMs: number) => [{ ttlMs, initialStatus: 'passing' }] as const;

/** What a program has got for a service. A server exists before its registration. */
interface Held {
  registration?: Registration | undefined;
  server?: Server;
}

interface Call {
  readonly registry: Registry;
  readonly id: string;
  /** One of three variants of the call. */
  readonly variant: 0 | 1 | 2;
  /** The program reuses this array for all calls. */
  readonly tags: string[];
  readonly held: Held;
}

const starts = {
  register: async ({ registry, id, tags, held }: Call) => {
    held.registration = await registry.register({ service: id, tags, checks: ttl(1e6) });
  },
  serve: async ({ registry, id, tags, held }: Call) => {
    held.server = createServer().listen(0);
    const options = { tags, checks: ttl(1e6), eventLoopCheck: false, drainGraceMs: 3 } as const;
    held.registration = (await registry.serve(id, held.server, options)).registration;
  },
};

const changes = {
  tags: ({ held, tags }: Call) => held.registration?.update({ tags }),
  checks: ({ held, variant }: Call) =>
    held.registration?.update({ checks: variant === 0 ? [] : ttl(variant * 1e6) }),
  mode: ({ held, variant }: Call) =>
    held.registration?.update({ mode: (['serving', 'maintenance', 'draining'] as const)[variant] }),
  report: ({ held, variant, tags }: Call) =>
    held.registration?.report(
      'ttl',
      (['passing', 'warning', 'critical'] as const)[variant],
      tags[0],
    ),
  maintenance: ({ held, variant }: Call) => held.registration?.maintenance(variant > 0),
  drain: ({ held, variant }: Call) => held.registration?.drain({ graceMs: variant }),
  deregister: ({ held }: Call) => held.registration?.deregister(),
  closeServer: ({ held: { server } }: Call) => server && new Promise((done) => server.close(done)),
  maintainAll: ({ registry, variant }: Call) => registry.maintenance(variant > 0),
  drainAll: ({ registry, variant }: Call) => registry.drain({ graceMs: variant }),
  close: ({ registry }: Call) => registry.close(),
};

const calls = { ...starts, ...changes };
type Kind = keyof typeof calls;

interface Step extends Pick<Call, 'id' | 'variant'> {
  readonly kind: Kind;
  /** The time until the next call. */
  readonly gapMs: number;
}

const anyStep: fc.Arbitrary<Step> = fc.record({
  kind: fc.oneof(
    fc.constantFrom<Kind>('register', 'serve', 'deregister', 'closeServer', 'report'),
    fc.constantFrom(...(Object.keys(calls) as Kind[]).filter((kind) => kind !== 'close')),
  ),
  id: fc.constantFrom('a', 'a', ...ids),
  variant: fc.constantFrom(0, 1, 2),
  gapMs: fc.constantFrom(0, 0, 0, 1, 7, 40),
});

const anyScenario = fc.record({
  on: fc.constantFrom('gossip', 'backend', 'gossip with a shadow', 'backend with a shadow'),
  first: fc.constantFrom('register', 'serve'),
  steps: fc.array(anyStep, { minLength: 2, maxLength: 14, size: 'max' }),
  closes: fc.constantFrom(false, false, false, true),
});
type Scenario = typeof anyScenario extends fc.Arbitrary<infer T> ? T : never;

async function open(node: FolkmootNode, on: Scenario['on']) {
  const store = new FakeServer();
  // Each write takes 5 ms.
  Object.defineProperty(store, 'hang', { get: () => sleep(5) });
  const both = [await createRegistry(node), await openOn(store, 'one')] as const;
  const [read, shadow] = on.startsWith('gossip') ? both : [both[1], both[0]];
  return { registry: on.endsWith('shadow') ? dualRegistry({ read, shadow }) : read, shadow, store };
}

/**
 * Plays a scenario, and returns the result of each call and the final state. `targets` says on which of its services the
 * program makes each call. The overlapping run fills it, because it can only use what it has got by then.
 */
async function play(scenario: Scenario, targets: number[], overlaps: boolean) {
  const options = { nodes: ['one'], seed: 1, node: { logger: false } } as const;
  const cluster = await startCluster(options, (node) => open(node, scenario.on));
  const plain = (kind: Kind, id = 'a'): Step => ({ kind, id, variant: 0, gapMs: 100 });
  const steps = [
    ...ids.map((id) => plain(scenario.first, id)),
    ...scenario.steps,
    ...(scenario.closes ? [plain('close')] : []),
  ];
  return cluster.call('one', async ({ registry, shadow, store }) => {
    const helds = steps.map((): Held => ({}));
    const closed = new Set<Held>();
    const tags: string[] = [];
    const results: Promise<string>[] = [];
    for (const [at, { kind, id, variant, gapMs }] of steps.entries()) {
      // A stopping server's registration takes calls until its drain is over. That is no overlap of the registry's calls.
      const isTarget = (one: Held, index: number): boolean =>
        steps[index]?.id === id &&
        !closed.has(one) &&
        (kind === 'closeServer' ? one.server : one.registration) !== undefined;
      const target = (targets[at] ??= kind in starts ? at : helds.findLastIndex(isTarget));
      const held = helds[target] ?? {};
      if (kind === 'closeServer') closed.add(held);
      tags[0] = `call-${at}`;
      const called = Promise.resolve(calls[kind]({ registry, id, variant, tags, held }));
      results.push(
        called.then(
          () => kind,
          (error: unknown) => `${kind}: ${errorCode(error) ?? String(error)}`,
        ),
      );
      if (!overlaps) await results[at];
      else if (gapMs > 0) await sleep(gapMs);
    }
    const outcomes = await Promise.all(results);
    await sleep(2_000);
    const listed = (one: Registry) => ids.flatMap((id) => one.resolve(id, { healthy: false }));
    const outputs = await Promise.all(listed(registry).map((one) => registry.outputs(one)));
    return {
      outcomes,
      registrations: [...registry.registrations.keys()].toSorted(),
      listening: helds.map(({ server }) => server?.listening),
      listed: listed(registry).map(summaryOf),
      checks: outputs.flat().map(({ name, status, output }) => [name, status, output]),
      shadow: listed(shadow).map(summaryOf),
      stored: Array.from(store.entries.values(), ({ record }) => summaryOf(record)).toSorted(),
    };
  });
}

function summaryOf({
  id,
  tags,
  mode,
  checks,
}: Pick<ServiceRecord, 'id' | 'tags' | 'mode' | 'checks'>): string {
  return [id, ...tags, mode, ...checks.map(({ name }) => name)].join(' ');
}

it('overlapping calls of a registry end as the same calls would one after the other', async () => {
  await fc.assert(
    fc.property(anyScenario, async (scenario) => {
      const targets: number[] = [];
      expect(await play(scenario, targets, true)).toEqual(await play(scenario, targets, false));
    }),
    { numRuns: cases(size({ ci: 120, night: 400 })) },
  );
});
