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

  /** Assigns an id to each check of a service, as {@link choose} does. */
  identified(
    resolved: ResolvedService,
    inputs: readonly CheckInput[],
    before: readonly Identity[],
  ): ResolvedService {
    const names = resolved.specs.map(({ name }) => name);
    const ids = this.choose(resolved.record.id, names, inputs, before);
    const specs = resolved.specs.map((spec, index) => ({ ...spec, id: ids[index] ?? spec.name }));
    return { ...resolved, specs };
  }

  /**
   * Returns an id for each check of a service. Each check gets the first of these candidates that is free:
   * - the id that the user gave
   * - the check's previous id, from `before`
   * - the name that the user gave
   * - an id in Consul's form, such as `service:web`
   *
   * @throws FolkmootError `ERR_OPTION` if an id that the user gave belongs to another check.
   */
  choose(
    serviceId: string,
    names: readonly string[],
    inputs: readonly { readonly id?: string | undefined; readonly name?: string | undefined }[],
    before: readonly Identity[],
  ): readonly string[] {
    const taken = new Set<string>();
    const isFree = (id: string | undefined): id is string =>
      id !== undefined && !taken.has(id) && (this.#owners.get(id) ?? serviceId) === serviceId;
    for (const [index, { id }] of inputs.entries()) {
      if (id === undefined) continue;
      const remedy = 'Another check of this node has that id.';
      if (!isFree(id)) throw optionError(`checks[${index}].id`, id, remedy);
      taken.add(id);
    }
    return names.map((name, index) => {
      const given = inputs[index];
      if (given?.id !== undefined) return given.id;
      const earlier = before.find((one) => one.name === name)?.id;
      const single = inputs.length === 1 ? `service:${serviceId}` : undefined;
      let id = [earlier, given?.name, single].find(isFree) ?? `service:${serviceId}:${name}`;
      for (let number = 2; !isFree(id); number += 1) {
        id = `service:${serviceId}:${name}:${number}`;
      }
      taken.add(id);
      return id;
    });
  }
}
