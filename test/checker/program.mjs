/** What a program under the checker does with its registry. It is JavaScript, so that child processes load it quickly. */

import { combineLatest } from 'rxjs';

const services = ['web', 'db'];

/** Offers with an odd port have a check, which a server such as Consul stores apart from the service. */
const beat = { name: 'beat', ttlMs: 3_600_000, initialStatus: 'passing' };

export function ownerOf(registry) {
  const registrations = new Map();
  const carryOut = async ({ port, revision, state }) => {
    const present = registrations.get(port);
    const fields = { tags: [`${revision}`], mode: state };
    if (state === 'gone') await present?.deregister();
    else if (present?.instance !== undefined) await present.update(fields);
    else {
      const service = services[port % services.length];
      const checks = port % 2 === 1 ? [beat] : [];
      const input = { service, id: `at-${port}`, address: '127.0.0.1', port, checks, ...fields };
      registrations.set(port, await registry.register(input));
    }
  };
  return async (call) => {
    try {
      await carryOut(call);
      return undefined;
    } catch (error) {
      const instance = registrations.get(call.port)?.instance;
      const revision = instance?.mode === 'serving' ? Number(instance.tags[0]) : undefined;
      return { reason: error.message, revision };
    }
  };
}

export function followView(registry, show) {
  const watches = services.map((service) => registry.watch(service));
  return combineLatest([registry.freeze$, ...watches]).subscribe(([{ isFrozen }, ...sets]) => {
    show({ isFrozen, instances: sets.flatMap(({ instances }) => instances.map(seenOf)) });
  });
}

export function viewOf(registry) {
  const instances = services.flatMap((service) => registry.resolve(service).map(seenOf));
  return { isFrozen: registry.freeze.isFrozen, instances };
}

function seenOf({ port, tags, isStale }) {
  return { port, revision: Number(tags[0]), isStale };
}
