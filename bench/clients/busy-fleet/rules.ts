/** The balancing rules that are compared in virtual time. */

import { Balancer } from '../../../src/clients/balancing/balancer.ts';
import { resolveClientOptions } from '../../../src/clients/client-options.ts';
import type { ClientOptions } from '../../../src/clients/client-options.ts';
import { InstanceRecords } from '../../../src/clients/balancing/instance-records.ts';
import { SilenceWatch } from '../../../src/clients/liveness/silence-watch.ts';
import type { Measurement } from '../../../src/clients/balancing/measurement.ts';
import { shuffle } from '../../../src/utils/random.ts';
import type { Random } from '../../../src/utils/random.ts';
import type { ServiceInstance } from '../../../src/registry/api.ts';
import { FakeRegistry } from '../../../test/support/fakes/fake-registry.ts';

type Instances = readonly ServiceInstance[];
export type Client = (instances: Instances) => readonly [ServiceInstance, Measurement | undefined];
export type Rule = (now: () => number, random: Random) => Client;

interface Host {
  readonly instance: ServiceInstance;
  open: number;
  peakMs: number;
  at: number;
}

export const rules: Readonly<Record<string, Rule>> = {
  default: folkmoot({}),
  'round-robin': folkmoot({ strategy: 'round-robin' }),
  'fewest open': cheapestOf(Infinity, ({ open }) => open),
  'peak EWMA': cheapestOf(
    2,
    (host, now) => (observe(host, 0, now) * (host.open + 1)) / host.instance.weight,
  ),
};

function folkmoot(given: ClientOptions): Rule {
  return (now, random) => {
    const [registry, options] = [new FakeRegistry().asRegistry(), resolveClientOptions(given)];
    const silences = new SilenceWatch(registry, options, now);
    const context = { registry, options, silences, now, random, records: new InstanceRecords() };
    const balancer = new Balancer({ service: 'web', tag: undefined }, context);
    let known: Instances | undefined;
    return (instances) => {
      if (instances !== known) balancer.set({ instances, listed: () => instances });
      known = instances;
      const instance = balancer.next(() => shuffle([...instances], random)) as ServiceInstance;
      return [instance, balancer.begin(instance)];
    };
  };
}

/** Takes the cheapest of `choices` random instances. */
function cheapestOf(choices: number, costOf: (host: Host, now: number) => number): Rule {
  return (now, random) => {
    const hosts: Host[] = [];
    return (instances) => {
      const at = now();
      const host = shuffle([...instances], random)
        .slice(0, choices)
        .map((instance) => (hosts[instance.port] ??= { instance, open: 0, peakMs: 30, at }))
        .reduce((best, other) => (costOf(other, at) < costOf(best, at) ? other : best));
      host.open += 1;
      const end: Measurement['end'] = (result) => {
        host.open -= 1;
        const leastMs = result === 'success' || result === 'rejected' ? 0 : 1_000;
        observe(host, Math.max(now() - at, leastMs), now());
      };
      return [host.instance, { answered: () => undefined, timedOut: () => undefined, end }];
    };
  };
}

/** Finagle's average jumps to a peak, and decays within 10 s. */
function observe(host: Host, ms: number, now: number): number {
  const decay = Math.exp((host.at - now) / 10_000);
  host.at = now;
  return (host.peakMs = Math.max(ms, host.peakMs * decay + ms * (1 - decay)));
}
