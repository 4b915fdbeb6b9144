/** Merges the configuration from files, environment and flags. Records which source set each key. */

import type { AgentConfig } from './agent-config.ts';
import { environmentName, configKeys } from './config-keys.ts';
import type { ConfigName } from './config-keys.ts';
import { mergeConfig, overlayConfig } from './merge-config.ts';

/** The configuration from one file, variable or flag. */
export interface ConfigSource {
  /** The source's name for error messages: the file's path, or the name of the variable or flag. */
  readonly where: string;
  readonly config: AgentConfig;
  /** Marks a file that was found empty. */
  readonly isEmpty?: true;
}

export interface MergedConfig {
  readonly config: AgentConfig;
  /**
   * Names the file, variable or flag that gave the key its value. For a list or tags, names all that added to it, or
   * the one that has `item`. For an unset key, returns the ways to set it.
   */
  readonly origin: (name: ConfigName, item?: string) => string;
  /** Names the file, variable or flag that declared this service or check. */
  readonly originOf: (definition: object) => string;
}

/** Merges files, then the environment, then flags. A later source overrides an earlier one. */
export function mergeSources(
  files: readonly ConfigSource[],
  environment: readonly ConfigSource[],
  flags: readonly ConfigSource[],
): MergedConfig {
  const base = mergeConfig(...files.map(({ config }) => config));
  const over = [...environment, ...flags];
  const config = over.reduce((below, source) => overlayConfig(below, source.config), base);
  const origin: MergedConfig['origin'] = (name, item) => {
    const setters = [...files, ...over].filter((source) => source.config[name] !== undefined);
    const places = decisive(setters, name, item ?? config[name]).map((source) =>
      files.includes(source) ? `${source.where}: ${configKeys[name].name}` : source.where,
    );
    return [...new Set(places)].join(', ') || waysOf(name);
  };
  const declarers = new Map<object, string>();
  for (const { where, config: given } of [...files, ...over]) {
    for (const one of [...(given.services ?? []), ...(given.checks ?? [])])
      declarers.set(one, where);
  }
  return {
    config,
    origin,
    originOf: (definition) => declarers.get(definition) ?? 'services',
  };
}

/** Of the sources that set a key, returns those that `value` comes from. */
function decisive(
  setters: readonly ConfigSource[],
  name: ConfigName,
  value: unknown,
): readonly ConfigSource[] {
  const { kind } = configKeys[name];
  if (typeof value === 'object' && (kind === 'texts' || kind === 'tags')) return setters;
  const exact = setters.filter(({ config }) => [config[name]].flat().some((one) => one === value));
  return (exact.length > 0 ? exact : setters).slice(-1);
}

function waysOf(name: ConfigName): string {
  const { flag, name: file }: { flag?: string; name: string } = configKeys[name];
  return flag === undefined ? `${file} (or ${environmentName(name)})` : `-${flag} (or ${file})`;
}
