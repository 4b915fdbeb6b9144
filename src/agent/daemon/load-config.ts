/** Loads the configuration from files, environment and command line, at the start and at each reload. */

import type { AgentHost } from '../agent-host.ts';
import {
  readEnvironment,
  unknownVariables,
  wrappedVariables,
} from '../config/config-environment.ts';
import { overlookedFiles, readConfigFiles } from '../config/config-files.ts';
import { mergeSources } from '../config/config-source.ts';
import type { AgentFlags } from '../config/agent-flags.ts';
import { resolveConfig } from '../config/resolve-config.ts';
import type { ResolvedAgent } from '../config/resolve-config.ts';

/** @throws FolkmootError `ERR_OPTION`, which says where the invalid value was set and how to fix it. */
export async function loadConfig(
  { files, flags }: Pick<AgentFlags, 'files' | 'flags'>,
  { environment, hostName, network }: Pick<AgentHost, 'environment' | 'hostName' | 'network'>,
): Promise<ResolvedAgent> {
  const empty: string[] = [];
  const sources = await readConfigFiles(files, (text) => empty.push(text));
  const merged = mergeSources(sources, readEnvironment(environment), flags);
  const resolved = await resolveConfig(merged, { hostName, network });
  const warnings = [
    ...empty,
    ...(await overlookedFiles(files)),
    ...unknownVariables(environment),
    ...wrappedVariables(environment),
    ...resolved.warnings,
  ];
  return { ...resolved, warnings };
}
