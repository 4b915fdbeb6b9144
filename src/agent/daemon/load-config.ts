/** Loads the configuration from files, environment and command line, at the start and at each reload. */

import { isLoopback } from '../../model/addresses/address.ts';
import { parseHostPort } from '../../model/addresses/host-port.ts';
import type { AgentHost } from '../agent-host.ts';
import type { AgentConfig } from '../config/agent-config.ts';
import {
  readEnvironment,
  unknownVariables,
  wrappedVariables,
} from '../config/config-environment.ts';
import { overlookedFiles, readConfigFiles } from '../config/config-files.ts';
import type { ConfigName } from '../config/config-keys.ts';
import { mergeSources } from '../config/config-source.ts';
import type { ConfigSource } from '../config/config-source.ts';
import type { AgentFlags } from '../config/agent-flags.ts';
import { resolveConfig } from '../config/resolve-config.ts';
import type { ResolvedAgent } from '../config/resolve-config.ts';
import {
  changedSecrets,
  incompleteSettings,
  overruledSettings,
  repeatedFlags,
  settingsForRestart,
} from '../config/unused-settings.ts';

type Flags = Pick<AgentFlags, 'files' | 'flags'>;
type Host = Pick<AgentHost, 'environment' | 'hostName' | 'network'>;

export interface LoadedConfig extends ResolvedAgent {
  /** The secrets that differ from those of the start. */
  readonly changedSecrets: readonly ConfigName[];
}

export class ConfigLoader {
  readonly #flags: Flags;
  readonly #host: Host;
  #files: readonly ConfigSource[] = [];
  #atStart: AgentConfig | undefined;

  constructor(flags: Flags, host: Host) {
    this.#flags = flags;
    this.#host = host;
  }

  /** The number of configuration files in the last successful load. */
  get fileCount(): number {
    return this.#files.length;
  }

  /**
   * The first call is for the start, and each later one for a reload. Calls must not overlap.
   *
   * @throws FolkmootError `ERR_OPTION`, which says where the invalid value was set and how to fix it.
   */
  async load(): Promise<LoadedConfig> {
    const { files: paths, flags } = this.#flags;
    const { environment, hostName, network } = this.#host;
    const warnings: string[] = [];
    const files = await readConfigFiles(paths, (text) => warnings.push(text), this.#files);
    const merged = mergeSources(files, readEnvironment(environment), flags);
    const resolved = await resolveConfig(merged, { hostName, network });
    warnings.push(
      ...(this.#atStart === undefined
        ? missingKey(files, merged.config, resolved)
        : settingsForRestart(this.#atStart, merged.config)),
      ...(await overlookedFiles(paths)),
      ...overruledSettings(files, merged),
      ...repeatedFlags(flags),
      ...incompleteSettings(merged),
      ...unknownVariables(environment),
      ...wrappedVariables(environment),
      ...resolved.warnings,
    );
    this.#files = files;
    this.#atStart ??= merged.config;
    return { ...resolved, warnings, changedSecrets: changedSecrets(this.#atStart, merged.config) };
  }
}

function missingKey(
  files: readonly ConfigSource[],
  config: AgentConfig,
  { node }: ResolvedAgent,
): readonly string[] {
  // An empty file may have held anything. The guess that it was a key matters only if other machines can join.
  const isExposed = !isLoopback(parseHostPort(node.bind ?? '')?.host ?? '');
  // A template with an unset variable leaves an empty key.
  const empty = files
    .filter((file) => (isExposed && file.isEmpty === true) || file.config.encryptKey === '')
    .map(({ where }) => where);
  if (empty.length === 0 || (config.encryptKey ?? config.keyringFile) !== undefined) return [];
  return [
    `No key is set. If the key was in ${empty.join(' or ')}, restore that file and start the agent again.`,
  ];
}
