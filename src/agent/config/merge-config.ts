/** Merges configurations. Later values override or extend earlier ones, depending on the kind of each key. */

import type { AgentConfig } from './agent-config.ts';
import type { ConfigKey, KeyKind } from './config-key.ts';
import { configKeys } from './config-keys.ts';
import type { ConfigName } from './config-keys.ts';

/** Merges configuration files as Serf does: `''` and 0 do not override an earlier value, nor does `false` in its keys. */
export function mergeConfig(...configs: readonly AgentConfig[]): AgentConfig {
  return configs.reduce<AgentConfig>((base, over) => merge(base, over, mergeBoolean), {});
}

/** Like {@link mergeConfig}, but a later `false` overrides `true`. Used for flags and environment variables. */
export function overlayConfig(base: AgentConfig, over: AgentConfig): AgentConfig {
  return merge(base, over, lastBoolean);
}

type MergeBoolean = (before: unknown, value: unknown) => unknown;

/** Merges two booleans with OR: once a file sets `true`, a later file cannot change it to `false`. */
const mergeBoolean: MergeBoolean = (before, value) => before === true || value === true;

const lastBoolean: MergeBoolean = (_, value) => value;

function merge(base: AgentConfig, over: AgentConfig, boolean: MergeBoolean): AgentConfig {
  const merged = new Map<string, unknown>(Object.entries(base));
  for (const [name, value] of Object.entries(over)) {
    if (value === undefined || saysNothing(name as ConfigName, value)) continue;
    const { kind, inSerf }: ConfigKey = configKeys[name as ConfigName]; // The cast is safe: `name` is always a configuration key.
    merged.set(
      name,
      mergeValue(kind, merged.get(name), value, inSerf === true ? boolean : lastBoolean),
    );
  }
  return Object.fromEntries(merged);
}

/**
 * Whether a value means "not set". This is true for an empty string and for a negative protocol version. It is also
 * true for 0, as in Serf, except for a key of Folkmoot's whose range begins at 0.
 */
export function saysNothing(name: ConfigName, value: unknown): boolean {
  const { inSerf, range }: ConfigKey = configKeys[name];
  const isZeroValid = inSerf !== true && range?.min === 0;
  if (value === '' || (value === 0 && !isZeroValid)) return true;
  return name === 'protocol' && typeof value === 'number' && value < 0;
}

function mergeValue(
  kind: KeyKind,
  before: unknown,
  value: unknown,
  boolean: MergeBoolean,
): unknown {
  switch (kind) {
    case 'bool':
      return boolean(before, value);
    case 'text':
    case 'integer':
    case 'duration':
      return value;
    case 'texts':
    case 'services':
    case 'checks':
      return [...((before as readonly unknown[] | undefined) ?? []), ...(value as unknown[])];
    case 'tags':
      return new Map([
        ...((before as ReadonlyMap<string, string> | undefined) ?? []),
        ...(value as ReadonlyMap<string, string>),
      ]);
    case 'mdns':
      return { ...(before as object | undefined), ...(value as object) };
    default:
      return kind satisfies never;
  }
}
