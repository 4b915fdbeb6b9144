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
}

export interface MergedConfig {
  readonly config: AgentConfig;
  /** Returns the file, variable or flag that last set the key. For an unset key, returns the ways to set it. */
  readonly origin: (name: ConfigName) => string;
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
  const origins = new Map<string, string>();
  for (const { where, config: given } of files) {
    for (const name of Object.keys(given)) origins.set(name, `${where}: ${fileName(name)}`);
  }
  for (const { where, config: given } of over) {
    for (const name of Object.keys(given)) origins.set(name, where);
  }
  const declarers = new Map<object, string>();
  for (const { where, config: given } of [...files, ...over]) {
    for (const one of [...(given.services ?? []), ...(given.checks ?? [])])
      declarers.set(one, where);
  }
  return {
    config,
    origin: (name) => origins.get(name) ?? waysOf(name),
    originOf: (definition) => declarers.get(definition) ?? 'services',
  };
}

function fileName(name: string): string {
  return configKeys[name as ConfigName].name; // The cast is safe: `name` is always a configuration key.
}

function waysOf(name: ConfigName): string {
  const { flag, name: file }: { flag?: string; name: string } = configKeys[name];
  return flag === undefined ? `${file} (or ${environmentName(name)})` : `-${flag} (or ${file})`;
}
