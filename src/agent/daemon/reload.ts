/**
 * Applies a new configuration after SIGHUP. A reload can change the log level, event handlers, tags, services, the HTTP
 * port's certificates and tokens, and the settings for leaving on a signal. As in Serf, all other settings need a restart.
 */

import { isDeepStrictEqual } from 'node:util';

import { errorMessage } from '../../utils/error-message.ts';
import { nodeRecordId } from '../../model/services/service.ts';
import { internalsOf } from '../../node/internals.ts';
import { withoutConsulTags } from '../../node/options/consul-option.ts';
import { processNow } from '../../system/time/process-now.ts';
import type { ResolvedAgent } from '../config/resolve-config.ts';
import type { ChangedIds } from './agent-services.ts';
import type { Agent } from './agent.ts';
import type { LoadedConfig } from './load-config.ts';
import { applyTokens, checkKeyringFile, unappliedSecrets } from './reload-secrets.ts';
import { withoutRegistry } from './tags-file.ts';

/** The result of a reload: the settings that decide whether the agent leaves the cluster on SIGTERM or SIGINT. */
export type Reloaded = Pick<ResolvedAgent, 'leaveOnTerminate' | 'skipLeaveOnInterrupt'>;

/** Applies the reloaded settings one by one. If a setting cannot be applied, calls `complain` and continues. */
export async function reload(
  agent: Agent,
  resolved: LoadedConfig,
  complain: (text: string) => void,
): Promise<Reloaded> {
  const attempt = async (what: string, change: () => Promise<unknown> | void): Promise<void> => {
    try {
      await change();
    } catch (error) {
      complain(`${what}: ${errorMessage(error)}`);
    }
  };
  agent.log.setLevel(resolved.log.level);
  // First, so that a revoked token does not last while the services wait for the disk.
  await attempt('A token is empty or gone, so the old one stays', () =>
    applyTokens(agent, resolved),
  );
  for (const text of unappliedSecrets(agent, resolved)) complain(text);
  await attempt('The gossip keys stay as they are', () => checkKeyringFile(agent, resolved));
  await attempt('The event handlers stay as they are', () => {
    if (resolved.handlers.fault !== undefined) throw resolved.handlers.fault;
    agent.handlers.reload(resolved.handlers.specs);
  });
  await attempt('Failed to update tags', () => retag(agent, resolved));
  await attempt('The certificate of the HTTP port stays as it is', () => {
    const tls = resolved.http?.tls;
    if (tls !== undefined) agent.http?.server.setTls(tls);
  });
  await attempt('Failed to update services', () => reservice(agent, resolved, complain));
  return resolved;
}

/** Shows the result of a reload in `monitor`, `doctor` and the metrics. A reload with any fault counts as failed. */
export function recordReload({ node, log }: Agent, faults: readonly string[]): void {
  const fault = faults.length === 0 ? undefined : faults.join('; ');
  internalsOf(node).lastReload = { at: processNow(), fault };
  log.setLastingError(fault === undefined ? undefined : `the reload has failed: ${fault}`);
}

/** Applies the tags from the reloaded configuration. Unlike Serf, does nothing if a tags file is set. */
async function retag(
  { node }: Agent,
  { tags, tagsFile, node: { consul } }: ResolvedAgent,
): Promise<void> {
  const present = withoutConsulTags(withoutRegistry(node.local.tags), consul);
  if (tagsFile !== undefined || isDeepStrictEqual(present, new Map(tags))) return;
  await node.setTags(tags);
}

async function reservice(
  { services, log }: Agent,
  { registry }: ResolvedAgent,
  complain: (text: string) => void,
): Promise<void> {
  const wanted = registry ?? { services: [], nodeChecks: [] };
  if (services !== undefined) {
    const text = changesText(await services.reload(wanted));
    if (text !== '') log.logger.info({ component: 'agent' }, `services: ${text}`);
  } else if (wanted.services.length + wanted.nodeChecks.length > 0) {
    complain('Services were added, but this agent runs without a registry. Restart it.');
  }
}

function changesText(changes: ChangedIds): string {
  const parts = Object.entries<readonly string[]>({ ...changes });
  return parts
    .filter(([, ids]) => ids.length > 0)
    .map(
      ([what, ids]) =>
        `${what} ${ids.map((id) => (id === nodeRecordId ? '(node checks)' : id)).join(' ')}`,
    )
    .join(', ');
}
