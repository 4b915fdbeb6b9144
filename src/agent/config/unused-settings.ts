/** Finds settings that are valid but have no effect, so that the agent can warn about them. */

import { isDeepStrictEqual } from 'node:util';

import { replacedValues } from '../repeated-flags.ts';
import type { FlagSetting } from '../repeated-flags.ts';
import type { AgentConfig } from './agent-config.ts';
import type { ConfigKey } from './config-key.ts';
import { configKeys } from './config-keys.ts';
import type { ConfigName } from './config-keys.ts';
import type { ConfigSource, MergedConfig } from './config-source.ts';
import { saysNothing } from './merge-config.ts';

const names = Object.keys(configKeys) as readonly ConfigName[]; // `Object.keys` loses the type of the keys.

/** As in Serf, `false`, 0 and an empty string in a file do not replace the value of an earlier file. */
export function overruledSettings(
  files: readonly ConfigSource[],
  { config, origin }: MergedConfig,
): readonly string[] {
  return files.flatMap(({ where, config: given }, index) =>
    names.flatMap((name) => {
      const value = given[name];
      if ((value !== false && value !== 0 && value !== '') || value === config[name]) return [];
      const { name: key, inSerf, initial }: ConfigKey = configKeys[name];
      const start = `${where}: ${key}: ${JSON.stringify(value)}`;
      if (config[name] === undefined) {
        // In Serf's own keys, 0 is the usual way to ask for the default.
        const hasOtherDefault = value === 0 && inSerf !== true && Boolean(initial);
        return hasOtherDefault ? [`${start} counts as not set, so the default applies.`] : [];
      }
      const isOfEarlier = files.slice(0, index).some((file) => file.config[name] === config[name]);
      return isOfEarlier ? [`${start} is ignored. It cannot undo ${origin(name)}.`] : [];
    }),
  );
}

export function repeatedFlags(flags: readonly ConfigSource[]): readonly string[] {
  const settings = flags.flatMap(({ where, config }) =>
    names.flatMap((name): FlagSetting[] => {
      const value = config[name];
      if (value instanceof Map) return [...value].map(([key, text]) => [`${where} ${key}`, text]);
      // The items of a list add up.
      if (value === undefined || Array.isArray(value) || saysNothing(name, value)) return [];
      return [[where, value]];
    }),
  );
  return replacedValues(settings);
}

/** The keys that have an effect only together with one of some other keys, by the beginning of their names. */
const needs: readonly (readonly [prefix: string, others: readonly ConfigName[]])[] = [
  ['http_', ['httpAddr']],
  ['dns_', ['dnsAddr', 'httpAddr']],
  ['mdns', ['discover']],
  ['syslog_', ['enableSyslog']],
];

export function incompleteSettings({ config, origin }: MergedConfig): readonly string[] {
  return needs.flatMap(([prefix, others]) => {
    if (others.some((other) => Boolean(config[other]))) return [];
    const wanted = others.map((other) => configKeys[other].name).join(' or ');
    return names
      .filter((name) => configKeys[name].name.startsWith(prefix) && Boolean(config[name]))
      .map((name) => `${origin(name)} does nothing without ${wanted}.`);
  });
}

/** The keys that a reload applies. */
const reloadable: ReadonlySet<ConfigName> = new Set([
  'logLevel',
  'eventHandlers',
  'tags',
  'role',
  'leaveOnTerminate',
  'skipLeaveOnInterrupt',
  'httpCertFile',
  'httpKeyFile',
  'httpCaFile',
  'services',
  'checks',
] as const);

/** Leaves out the secrets, for which a warning is not enough. */
export function settingsForRestart(atStart: AgentConfig, now: AgentConfig): readonly string[] {
  const changed = changedNames(atStart, now)
    .filter((name) => !reloadable.has(name) && !isSecret(name))
    .map((name) => configKeys[name].name);
  return changed.length === 0 ? [] : [`These changes need a restart: ${changed.join(', ')}.`];
}

export function changedSecrets(atStart: AgentConfig, now: AgentConfig): readonly ConfigName[] {
  return changedNames(atStart, now).filter(isSecret);
}

function changedNames(before: AgentConfig, now: AgentConfig): readonly ConfigName[] {
  return names.filter((name) => !isDeepStrictEqual(before[name], now[name]));
}

function isSecret(name: ConfigName): boolean {
  const key: ConfigKey = configKeys[name];
  return key.isSecret === true;
}
