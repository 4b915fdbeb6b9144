/** Pure helpers for the options of a registered service. */

import { isObject } from '../../model/is-object.ts';
import type { ServiceChange, ServiceInput, ServiceMeta } from '../api.ts';
import type { ResolvedService } from '../options/service-options.ts';

/** Metadata that is not an object stays as it is, so that the validation refuses it. */
export function withMeta(input: ServiceInput, added: ServiceMeta | undefined): ServiceInput {
  if (added === undefined || !isObject(input.meta ?? {})) return input;
  return { ...input, meta: { ...input.meta, ...added } };
}

export function watchesMain({ specs }: ResolvedService): boolean {
  return specs.some(({ probe }) => probe.kind === 'event-loop');
}

/** Removes fields that are `undefined`, so that they do not overwrite the current values. */
export function given(change: ServiceChange): ServiceChange {
  return Object.fromEntries(Object.entries(change).filter(([, value]) => value !== undefined));
}
