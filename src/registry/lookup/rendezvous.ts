/** Maps keys to instances by weighted rendezvous hashing (highest random weight, Thaler and Ravishankar 1998). */

import { rendezvousHash } from '../../model/rendezvous-hash.ts';
import type { ServiceInstance } from '../api.ts';
import { identityOf } from './identity.ts';
import type { Identified } from './identity.ts';

type Weighted = Identified & Pick<ServiceInstance, 'weight'>;

export { rendezvousHash };

/**
 * Orders instances by their score for `key`, best first. Instances of weight 0 come last. Each score is independent of
 * the other instances. So when an instance is added or removed, as few keys as possible get a different instance.
 *
 * Never change the hash: nodes with different versions of Folkmoot must get the same order.
 */
export function byRendezvous<T extends Weighted>(
  instances: readonly T[],
  key: string,
): readonly T[] {
  return instances
    .map((instance) => ({ instance, score: score(instance, key) }))
    .sort((a, b) => (a.score === b.score ? 0 : b.score - a.score))
    .map(({ instance }) => instance);
}

/**
 * Scores an instance for a key. The score is `weight / -ln(hash)`, where the hash is between 0 and 1.
 * With this formula, an instance's share of all keys is proportional to its weight.
 * An instance of weight 0 gets a negative score, so it ranks last.
 */
function score(instance: Weighted, key: string): number {
  const { weight } = instance;
  const [owner, id] = identityOf(instance);
  const share = rendezvousHash([key, owner, id]);
  return weight > 0 ? weight / -Math.log(share) : share - 1;
}
