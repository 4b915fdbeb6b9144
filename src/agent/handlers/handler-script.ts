/** Parses event handlers, which have Serf's format `[filter[,filter…]=]script`. */

import { FolkmootError } from '../../model/error.ts';
import type { EventFilter } from '../../ports/rpc/event-filter.ts';
import { parseEventFilters } from '../../ports/rpc/event-filter.ts';
import { secretsOfScript, withoutSecrets } from '../../system/secrets/secrets.ts';

export interface HandlerScript {
  readonly filter: EventFilter;
  /** The command for `/bin/sh -c`, or on Windows for `cmd /C`. */
  readonly script: string;
}

/**
 * Parses the definitions of event handlers. As in Serf, each filter becomes a separate handler, so a script runs twice
 * if two of its filters match one event. The text before the first `=` is always read as the filters. So a script that
 * contains `=` needs a filter in front of it.
 *
 * @throws FolkmootError `ERR_OPTION` for an unknown filter.
 */
export function parseHandlerScripts(specs: readonly string[]): readonly HandlerScript[] {
  return specs.flatMap((spec) => {
    const equals = spec.indexOf('=');
    const filters = equals < 0 ? '' : spec.slice(0, equals);
    const script = spec.slice(equals + 1);
    return (filters === '' ? ['*'] : filters.split(',')).map((text) => ({
      filter: parseFilter(text, script, spec),
      script,
    }));
  });
}

function parseFilter(text: string, script: string, spec: string): EventFilter {
  const [filter] = text.trim() === '' ? [] : (parseEventFilters(text) ?? []);
  if (filter !== undefined) return filter;
  // If the filter is missing, the first `=` may have separated a secret from its name.
  const secrets = [spec, text, script].flatMap(secretsOfScript);
  const value = withoutSecrets(text, secrets);
  throw new FolkmootError(
    'ERR_OPTION',
    `Invalid event script: Event '${value}' invoking '${withoutSecrets(script, secrets)}'. Write [filter[,filter…]=]script; the ` +
      "filters are '*', 'member-join', 'member-leave', 'member-failed', 'member-update', 'member-reap', " +
      "'user', 'user:NAME', 'query' and 'query:NAME', and a script with an '=' needs one, such as '*'.",
    { option: 'event_handlers', value },
  );
}

/** Formats an event filter as the `stats` command shows it: `kind:name`, such as `user:deploy` or `*:`. */
export function filterText({ kind, name }: EventFilter): string {
  return `${kind}:${name ?? ''}`;
}
