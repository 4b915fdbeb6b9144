/** What can be set of the protocol and the registry: defaults, maxima and meaning. */

import type { ProtocolTiming } from '../../src/core/options.ts';
import { timerMsMax } from '../../src/utils/timer.ts';
import type { OptionTable } from '../../src/options/option-table.ts';
import { limitOptions } from '../../src/node/options/limits.ts';
import { profiles } from '../../src/node/options/profiles.ts';
import { registryLimitOptions } from '../../src/registry/options/registry-options.ts';
import { commentsOf, describe } from './comments.ts';
import { code, tableOf } from './markdown.ts';
import { numberText } from './numbers.ts';

export function timingTable(): string {
  const comments = commentsOf('core/options.ts', 'ProtocolTiming');
  const rows = (Object.keys(profiles.lan) as (keyof ProtocolTiming)[]).map((name) => [
    code(name),
    ...[profiles.lan, profiles.wan, profiles.local].map((values) => numberText(name, values[name])),
    describe(comments, name).summary,
  ]);
  return tableOf(['name', 'lan', 'wan', 'local', 'description'], rows);
}

export function nodeLimitsTable(): string {
  return limitsTable(limitOptions, commentsOf('core/options.ts', 'ProtocolLimits'));
}

export function registryLimitsTable(): string {
  const comments = new Map([
    ...commentsOf('catalogue/settings.ts', 'CatalogueLimits'),
    ...commentsOf('registry/options/registry-options.ts', 'RegistryLimits'),
  ]);
  return limitsTable(registryLimitOptions, comments);
}

function limitsTable(table: OptionTable, comments: ReadonlyMap<string, string>): string {
  const rows = Object.entries(table).map(([name, { initial, range }]) => {
    const max = range?.max ?? timerMsMax;
    return [
      code(name),
      typeof initial === 'number' ? numberText(name, initial) : code(String(initial)),
      // Any time that a timer can take is no bound that anybody meets.
      max === timerMsMax ? '' : numberText(name, max),
      describe(comments, name).summary,
    ];
  });
  return tableOf(['name', 'default', 'highest allowed value', 'description'], rows);
}
