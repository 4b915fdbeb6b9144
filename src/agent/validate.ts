/** `folkmoot validate`: reads all files as an agent does at its start. Opens no port, and changes and locks no file. */

import { existsSync } from 'node:fs';
import { devNull, hostname } from 'node:os';
import { dirname, resolve, sep } from 'node:path';

import { errorMessage } from '../model/error-message.ts';
import { FolkmootError } from '../model/error.ts';
import { snapshotFault } from '../node/options/snapshot-fault.ts';
import { resolveOptions } from '../node/options/options.ts';
import { TextFault } from '../system/read-text.ts';
import { parseAgentFlags } from './config/agent-flags.ts';
import { configError } from './config/config-error.ts';
import type { Warn } from './config/config-error.ts';
import { inKeys } from './config/in-keys.ts';
import { systemNetwork } from './config/resolve-addresses.ts';
import type { ResolvedAgent } from './config/resolve-config.ts';
import type { StatePlace } from './config/resolve-registry.ts';
import { AgentConsole } from './daemon/agent-console.ts';
import { withSeeds } from './daemon/joining.ts';
import { ConfigLoader } from './daemon/load-config.ts';
import { readRegistrations } from './daemon/registrations-file.ts';
import { loadTagsFile } from './daemon/tags-file.ts';
import type { ProgramHost } from './program-host.ts';

/** Prints the agent's warnings, or its refusal, and resolves to the exit code. */
export async function validate(
  args: readonly string[],
  host: Pick<ProgramHost, 'out' | 'err' | 'environment'>,
): Promise<number> {
  const console = new AgentConsole(host);
  let warnings = 0;
  const warn: Warn = (text) => {
    warnings += 1;
    console.complain(text);
  };
  try {
    const machine = { environment: host.environment, hostName: hostname(), network: systemNetwork };
    const loader = new ConfigLoader(parseAgentFlags(args, { takesPaths: true }), machine);
    const resolved = await loader.load();
    for (const text of [...resolved.warnings, ...resolved.join.refused]) warn(text);
    await readOtherFiles(resolved, warn);
    const counts = `${loader.fileCount} file(s), ${resolved.registry?.services.length ?? 0} service(s), ${warnings} warning(s)`;
    host.out(`The configuration is valid: ${counts}.\n`);
    return 0;
  } catch (error) {
    if (!FolkmootError.is(error)) throw error;
    console.complain(inKeys(error.message));
    return 1;
  }
}

async function readOtherFiles(resolved: ResolvedAgent, warn: Warn): Promise<void> {
  const { handlers, tagsFile, node, join, registry } = resolved;
  if (handlers.fault !== undefined) throw handlers.fault;
  const tags = (tagsFile === undefined ? undefined : loadTagsFile(tagsFile, warn)) ?? resolved.tags;
  // This reads the keyring file.
  const { runtime } = withSeeds(resolveOptions({ ...node, tags, logger: false }), join);
  const state = registry?.state;
  if (state !== undefined) checkRegistrations(state, warn);
  const snapshot = runtime.snapshot?.path;
  if (snapshot === undefined || snapshot === devNull) return;
  if (existsSync(snapshot)) {
    const fault = await snapshotFault(snapshot);
    if (fault !== undefined) throw configError(`the snapshot file ${snapshot}`, fault);
    return;
  }
  // The agent creates its data folder. A service manager may create any other just before the start.
  const created = state?.dataDirOrigin === undefined ? '' : resolve(dirname(state.path)) + sep;
  if (existsSync(dirname(snapshot)) || created.startsWith(dirname(snapshot) + sep)) return;
  warn(`The snapshot file ${snapshot} has no folder. The agent does not start without it.`);
}

function checkRegistrations({ path, dataDirOrigin }: StatePlace, warn: Warn): void {
  try {
    const line = readRegistrations(path)?.damagedLine;
    if (line !== undefined) warn(`The log of changes beside ${path} is damaged in line ${line}.`);
  } catch (cause) {
    const text = `${path} cannot be used: ${errorMessage(cause)}.`;
    if (cause instanceof TextFault || dataDirOrigin === undefined) {
      warn(`${text} The agent would start without the services in it.`);
    } else throw configError(dataDirOrigin, text, cause);
  }
}
