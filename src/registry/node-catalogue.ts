/** The main thread's copy of a node's catalogue. It is opened once, and stays open when a registry is closed. */

import { Subject } from 'rxjs';
import type { Observable } from 'rxjs';

import { catalogueDefaults } from '../catalogue/settings.ts';
import type { CatalogueLimits, CatalogueStart } from '../catalogue/settings.ts';
import { FolkmootError } from '../model/error.ts';
import type { NodeInternals } from '../node/internals.ts';
import { optionError } from '../node/option-values.ts';
import { decodeServiceRecord } from '../wire/service-record.ts';
import { CatalogueStore } from './catalogue-store.ts';

export class NodeCatalogue {
  readonly store = new CatalogueStore(decodeServiceRecord, (name, id) => {
    const text =
      'a service of a member cannot be read and is left out: it may need a later release';
    this.#internals.log.warn({ name, id }, text);
  });
  readonly #owners = new Subject<ReadonlySet<string>>();
  readonly #internals: NodeInternals;
  #opening: { readonly limits: CatalogueLimits; readonly done: Promise<void> } | undefined;
  #isTaken = false;
  /** Disconnects the previous, closed registry from this catalogue. Called when a new registry is created. */
  #release: () => void = () => undefined;

  /** Subscribes to the engine's service changes at once, so that no change is missed while no registry is open. */
  constructor(node: NodeInternals) {
    this.#internals = node;
    node.feed.catalogue$.subscribe({
      next: (deltas) => {
        const owners = this.store.apply(deltas);
        if (owners.size > 0) this.#owners.next(owners);
      },
      complete: () => this.#owners.complete(),
    });
  }

  /** The owners whose services have changed. Emits right after `store` was updated. */
  get owners$(): Observable<ReadonlySet<string>> {
    return this.#owners.asObservable();
  }

  /**
   * Reserves the catalogue for one registry, and returns a function that ends the reservation. `release` is called
   * later, when the next registry takes the catalogue.
   *
   * @throws FolkmootError `ERR_STATE` if another registry has reserved the catalogue.
   */
  take(release: () => void): () => void {
    if (this.#isTaken) {
      const message =
        'This node has an open registry already. Use that one, or close it before opening another.';
      throw new FolkmootError('ERR_STATE', message, { state: 'open' });
    }
    this.#isTaken = true;
    this.#release();
    this.#release = release;
    return () => {
      this.#isTaken = false;
    };
  }

  /**
   * Makes the engine start exchanging services with other nodes. Later calls only wait for the first call.
   *
   * @throws FolkmootError `ERR_OPTION` if the catalogue was opened with other limits. Also any error from the engine.
   */
  async open(
    { limits, narrow }: Pick<CatalogueStart, 'limits' | 'narrow'>,
    epoch: number,
  ): Promise<void> {
    const wanted = catalogueLimitsOf(limits);
    this.#opening ??= {
      limits: wanted,
      done: this.#internals.runtime.openCatalogue({
        limits: wanted,
        epoch,
        ...(narrow && { narrow }),
      }),
    };
    const { limits: given, done } = this.#opening;
    for (const name of limitNames) {
      if (given[name] === wanted[name]) continue;
      const remedy = `The catalogue of this node was opened with ${given[name]}, which cannot be changed while the node runs.`;
      throw optionError(`limits.${name}`, wanted[name], remedy);
    }
    try {
      await done;
    } catch (error) {
      this.#opening = undefined;
      throw error;
    }
  }
}

/** Returns the catalogue of a node. The first call creates it. */
export function catalogueOf(node: NodeInternals): NodeCatalogue {
  if (node.registry instanceof NodeCatalogue) return node.registry;
  const catalogue = new NodeCatalogue(node);
  node.registry = catalogue;
  return catalogue;
}

const limitNames = Object.keys(catalogueDefaults) as (keyof CatalogueLimits)[];

/** Picks the catalogue's limits from the registry's limits. */
function catalogueLimitsOf(limits: CatalogueLimits): CatalogueLimits {
  return Object.fromEntries(
    limitNames.map((name) => [name, limits[name]]),
  ) as unknown as CatalogueLimits;
}
