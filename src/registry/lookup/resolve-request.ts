/** Parses the options of `resolve`, and refuses invalid combinations. */

import { parseBoolean, parseInteger } from '../../options/parse-option.ts';
import { optionError, parseChoice, refuseUnknown } from '../../node/options/option-values.ts';
import type { ResolveOptions } from '../api.ts';
import { selectionOf } from './selection.ts';
import type { Selection } from './selection.ts';
import { instancesMax } from '../options/service-values.ts';
import { strategies } from '../../model/services/strategies.ts';
import type { Strategy } from './strategy.ts';

export interface ResolveRequest {
  readonly selection: Selection;
  readonly strategy: Strategy;
  readonly near: string | true | undefined;
  readonly key: string;
  readonly minHealthy: number;
}

export const selectionOptions = ['tag', 'zone', 'hasPort', 'where', 'healthy'] as const;
export const resolveOptions = [
  ...selectionOptions,
  'near',
  'strategy',
  'key',
  'minHealthy',
] as const;

/** @throws FolkmootError `ERR_OPTION`. */
export function resolveRequest(options: ResolveOptions): ResolveRequest {
  refuseUnknown('', options, resolveOptions);
  const { near, key, minHealthy = 0 } = options;
  if (near !== undefined && near !== true && typeof near !== 'string') {
    throw optionError('near', near, 'Give the name of a member, or true for this node.');
  }
  if (key !== undefined && typeof key !== 'string') {
    throw optionError('key', key, 'Give a string: the key to map to an instance.');
  }
  if (minHealthy !== 0) parseInteger('minHealthy', minHealthy, { min: 0, max: instancesMax });
  const strategy = strategyOf(options);
  return { selection: parseSelection(options), strategy, near, key: key ?? '', minHealthy };
}

/** @throws FolkmootError `ERR_OPTION`. */
export function parseSelection(
  options: Pick<ResolveOptions, (typeof selectionOptions)[number]>,
): Selection {
  const { tag, zone, hasPort, healthy } = options;
  if (hasPort !== undefined) parseBoolean('hasPort', hasPort);
  if (tag !== undefined && !isTexts(tag))
    throw optionError('tag', tag, 'Give a string, or an array of strings.');
  if (zone !== undefined && typeof zone !== 'string') {
    throw optionError('zone', zone, 'Give a string.');
  }
  if (healthy !== undefined && typeof healthy !== 'boolean' && healthy !== 'passing') {
    throw optionError('healthy', healthy, "Give true, 'passing' or false.");
  }
  return selectionOf(options);
}

function strategyOf({ strategy, near, key }: ResolveOptions): Strategy {
  if (strategy === undefined) {
    if (near !== undefined && key !== undefined) {
      throw optionError('key', key, "Give either 'near' or 'key': each sets the order.");
    }
    if (near !== undefined) return 'least-rtt';
    return key === undefined ? 'random' : 'rendezvous';
  }
  parseChoice('strategy', strategy, strategies);
  if (near !== undefined && strategy !== 'least-rtt' && strategy !== 'zone-first') {
    throw optionError(
      'near',
      near,
      `It goes with 'least-rtt' and 'zone-first', not '${strategy}'.`,
    );
  }
  if ((key !== undefined) !== (strategy === 'rendezvous')) {
    throw optionError('key', key, "It goes with the strategy 'rendezvous', which needs it.");
  }
  return strategy;
}

function isTexts(value: unknown): boolean {
  if (typeof value === 'string') return true;
  return Array.isArray(value) && value.every((text) => typeof text === 'string');
}

/** Returns a copy of `options` in which `minHealthy` defaults to `minimum`. */
export function withMinHealthy(
  options: ResolveOptions,
  minimum: number,
): ResolveOptions & { readonly minHealthy: number } {
  const copy = { minHealthy: minimum, ...options };
  copy.minHealthy ??= minimum;
  return copy;
}
