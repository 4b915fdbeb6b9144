/** Pure helpers for the options of a registered service. */

import type { CheckSpec } from '../../checks/check-spec.ts';
import { isObject } from '../../utils/is-object.ts';
import type { ServiceChange, ServiceInput, ServiceMeta } from '../api.ts';
import { checkIdOf } from '../options/check-ids.ts';
import type { NamedCheck } from './registration-types.ts';

/** Metadata that is not an object stays as it is, so that the validation refuses it. */
export function withMeta(input: ServiceInput, added: ServiceMeta | undefined): ServiceInput {
  if (added === undefined || !isObject(input.meta ?? {})) return input;
  return { ...input, meta: { ...input.meta, ...added } };
}

/** Removes fields that are `undefined`, so that they do not overwrite the current values. */
export function given(change: ServiceChange): ServiceChange {
  return Object.fromEntries(Object.entries(change).filter(([, value]) => value !== undefined));
}

/** The deepest values of a service are in `checks[0].headers.name[0]`. The limit also ends a cycle in bad input. */
const levelsMax = 5;

/** Copies plain objects and arrays deeply, so that the caller may reuse them. Other values stay as they are. */
export function copyOf<T>(value: T, levels = levelsMax): T {
  if (levels === 0) return value;
  if (Array.isArray(value)) return value.map((item) => copyOf(item, levels - 1)) as T;
  if (!isPlain(value)) return value;
  // The spread keeps the keys that are symbols.
  const copy: T = { ...value };
  for (const key of Object.keys(value) as (keyof T)[]) copy[key] = copyOf(copy[key], levels - 1);
  return copy;
}

/** Like {@link copyOf}, but also copies an instance of a class, in which three of the options may be getters. */
export function copyOfService(input: ServiceInput): ServiceInput {
  if (!isObject(input)) return input;
  const { service, id, zone } = input;
  return copyOf({ ...input, ...given({ service, id, zone } as ServiceChange) });
}

/** Does not compare with `Object.prototype`, because Jest runs programs in another realm. */
function isPlain(value: unknown): value is object {
  if (!isObject(value)) return false;
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}

export function namedChecks(input: ServiceInput, specs: readonly CheckSpec[]): NamedCheck[] {
  return (input.checks ?? []).map((check, index) => {
    const spec = specs[index] as CheckSpec; // `specs` has one entry per check, in the same order.
    return { ...check, name: spec.name, id: checkIdOf(spec) };
  });
}
