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
    for (const [index, { id }] of inputs.entries()) {
      if (id === undefined) continue;
      const isFirst = inputs.findIndex((one) => one.id === id) === index;
      if (isFirst && this.#isFree(id, serviceId)) continue;
      throw optionError(`checks[${index}].id`, id, 'Another check of this node has that id.');
    }
    const specs = this.complete(serviceId, resolved.specs, (name, index) => [
      before.find((one) => one.name === name)?.id,
      inputs[index]?.name,
    ]);
    return { ...resolved, specs };
  }

  /** Gives each check of a service that has no id the first free one of its wishes, or an id in Consul's form. */
  complete<Check extends Identity>(
    serviceId: string,
    checks: readonly Check[],
    wishesOf: (name: string, index: number) => readonly (string | undefined)[],
  ): (Check & Required<Identity>)[] {
    const taken = new Set(checks.map(({ id }) => id));
    const isFree = (id: string | undefined): boolean =>
      id !== undefined && !taken.has(id) && this.#isFree(id, serviceId);
    const single = checks.length === 1 ? `service:${serviceId}` : undefined;
    return checks.map((check, index) => {
      if (check.id !== undefined) return { ...check, id: check.id };
      const plain = `service:${serviceId}:${check.name}`;
      let id = [...wishesOf(check.name, index), single].find(isFree) ?? plain;
      for (let number = 2; !isFree(id); number += 1) id = `${plain}:${number}`;
      taken.add(id);
      return { ...check, id };
    });
  }

  #isFree(id: string, serviceId: string): boolean {
    return (this.#owners.get(id) ?? serviceId) === serviceId;
  }
}
