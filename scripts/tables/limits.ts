/** What can be set of the protocol and the registry: defaults, maxima and meaning. */

import type { ProtocolTiming } from '../../src/core/options.ts';
import { timerMsMax } from '../../src/model/timer.ts';
import { limitRules, timingRules } from '../../src/node/options/limits.ts';
import type { NumberRule } from '../../src/model/parse-option.ts';
import { defaultLimits, profiles } from '../../src/node/options/profiles.ts';
import {
  registryDefaults,
  registryLimitRules,
} from '../../src/registry/options/registry-options.ts';
import { commentsOf, describe } from './comments.ts';
import { code, tableOf } from './markdown.ts';
import { numberText } from './numbers.ts';

export function timingTable(): string {
  const comments = commentsOf('core/options.ts', 'interface ProtocolTiming');
  const rows = (Object.keys(timingRules) as (keyof ProtocolTiming)[]).map((name) => [
    code(name),
    ...[profiles.lan, profiles.wan, profiles.local].map((values) => numberText(name, values[name])),
    describe(comments, name).summary,
  ]);
  return tableOf(['name', 'lan', 'wan', 'local', 'description'], rows);
}

export function nodeLimitsTable(): string {
  const { allowedCidrs: _cidrs, consults: _delegates, ...settings } = defaultLimits;
  const comments = commentsOf('core/options.ts', 'interface ProtocolLimits');
  return limitsTable(settings, limitRules, comments);
}

export function registryLimitsTable(): string {
  const comments = new Map([
    ...commentsOf('catalogue/settings.ts', 'interface CatalogueLimits'),
    ...commentsOf('registry/options/registry-options.ts', 'interface RegistryLimits'),
  ]);
  return limitsTable(registryDefaults.limits, registryLimitRules, comments);
}

function limitsTable(
  defaults: Readonly<Record<string, number | boolean>>,
  rules: Readonly<Record<string, NumberRule>>,
  comments: ReadonlyMap<string, string>,
): string {
  const rows = [...comments.keys()].flatMap((name) => {
    const value = defaults[name];
    if (value === undefined) return [];
    const max = rules[name]?.max ?? timerMsMax;
    return [
      [
        code(name),
        typeof value === 'number' ? numberText(name, value) : code(String(value)),
        // Any time that a timer can take is no bound that anybody meets.
        max === timerMsMax ? '' : numberText(name, max),
        describe(comments, name).summary,
      ],
    ];
  });
  return tableOf(['name', 'default', 'highest allowed value', 'description'], rows);
}
