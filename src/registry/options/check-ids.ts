/** Assigns ids to checks, so that each id is unique on the node. */

import type { CheckSpec } from '../../checks/check-spec.ts';
import { optionError } from '../../options/option-error.ts';
import type { CheckInput } from './check-input.ts';
import type { ResolvedService } from './service-options.ts';

type Identity = Pick<CheckSpec, 'name' | 'id'>;

export function checkIdOf({ name, id = name }: Identity): string {
  return id;
}

export class CheckIds {
  /** Maps each check id to the id of its service. */
  readonly #owners = new Map<string, string>();
  readonly #byService = new Map<string, readonly string[]>();

  /** Returns the id of the service that owns the check `checkId`. */
  ownerOf(checkId: string): string | undefined {
    return this.#owners.get(checkId);
  }

  /** Reserves the ids of these checks for a service, and releases the ids that the service held before. */
  hold(serviceId: string, specs: readonly Identity[]): void {
    for (const id of this.#byService.get(serviceId) ?? []) {
      // Services that change together can exchange ids.
      if (this.#owners.get(id) === serviceId) this.#owners.delete(id);
    }
    const ids = specs.map(checkIdOf);
    for (const id of ids) this.#owners.set(id, serviceId);
    if (ids.length === 0) this.#byService.delete(serviceId);
    else this.#byService.set(serviceId, ids);
  }

  /**
   * Assigns an id to each check of a service. Each check gets the first of these candidates that is free:
   * - the id that the user gave
   * - the check's previous id, from `before`
   * - the name that the user gave
   * - an id in Consul's form, such as `service:web`
   *
   * @throws FolkmootError `ERR_OPTION` if an id that the user gave belongs to another check.
   */
  identified(
    resolved: ResolvedService,
    inputs: readonly CheckInput[],
    before: readonly Identity[],
  ): ResolvedService {
    const { id: serviceId } = resolved.record;
    const taken: Identity[] = [];
    for (const [index, { id }] of inputs.entries()) {
      if (id === undefined) continue;
      const remedy = 'Another check of this node has that id.';
      if (!this.#isFree(id, serviceId, taken)) throw optionError(`checks[${index}].id`, id, remedy);
      taken.push({ name: id });
    }
    const specs = resolved.specs.map((spec, index) => {
      const wishes = [before.find(({ name }) => name === spec.name)?.id, inputs[index]?.name];
      const id =
        inputs[index]?.id ?? this.choose(serviceId, spec.name, wishes, inputs.length, taken);
      taken.push({ name: id });
      return { ...spec, id };
    });
    return { ...resolved, specs };
  }

  /** The first free one of `wishes`, or an id in Consul's form. The service has `count` checks, and `taken` have ids. */
  choose(
    serviceId: string,
    name: string,
    wishes: readonly (string | undefined)[],
    count: number,
    taken: readonly Identity[],
  ): string {
    const isFree = (id: string | undefined): boolean =>
      id !== undefined && this.#isFree(id, serviceId, taken);
    const single = count === 1 ? `service:${serviceId}` : undefined;
    let id = [...wishes, single].find(isFree) ?? `service:${serviceId}:${name}`;
    for (let number = 2; !isFree(id); number += 1) id = `service:${serviceId}:${name}:${number}`;
    return id;
  }

  #isFree(id: string, serviceId: string, taken: readonly Identity[]): boolean {
    return (
      (this.#owners.get(id) ?? serviceId) === serviceId &&
      !taken.some((one) => checkIdOf(one) === id)
    );
  }
}
