/** Tells systemd that the agent has started, if the agent runs in a unit with `Type=notify`. */

import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

import { errorMessage } from '../../utils/error-message.ts';
import { internalsOf } from '../../node/internals.ts';
import { raceLasting } from '../../system/tasks/until-aborted.ts';
import type { AgentHost } from '../agent-host.ts';
import { printable } from '../commands/printable.ts';
import type { Agent } from './agent.ts';
import { whyAlone } from './joining.ts';

/** Maximum time for which an agent that is not ready holds up a boot. A silent seed is given up a little sooner. */
export const bootWaitMsMax = 15_000;

/** The interval at which an agent that is not ready checks whether the reason has changed. */
const statusEveryMs = 5_000;

const statusCharactersMax = 1_000;

type Subject = Pick<Agent, 'node' | 'services' | 'log'>;

/**
 * Ends systemd's wait when the agent is ready, as `folkmoot ready` defines it, or else after {@link bootWaitMsMax}. In
 * the second case, the unit's status gives the reason until the agent is ready. Never rejects.
 */
export async function notifyReady(
  agent: Subject,
  host: Pick<AgentHost, 'environment' | 'notifySocket' | 'pause'>,
  { minMembers }: { readonly minMembers: number | undefined },
): Promise<void> {
  if (host.notifySocket === undefined) return;
  const { node, services, log } = agent;
  const env = { ...host.environment, NOTIFY_SOCKET: host.notifySocket };
  // systemd listens on a Unix datagram socket, which Node.js cannot open.
  const notify = (...args: string[]) => promisify(execFile)('systemd-notify', args, { env });
  const over = new AbortController();
  const ready = (services?.registry ?? node).ready().then(() => true);
  const isReadyWithin = (ms: number): Promise<boolean> =>
    raceLasting(
      ready,
      host.pause(ms, over.signal).then(() => false),
    );
  try {
    if (await isReadyWithin(bootWaitMsMax)) return void (await notify('--ready'));
    let shown = statusOf(agent, minMembers);
    log.logger.warn({ component: 'agent' }, shown);
    await notify('--ready', `--status=${shown}`);
    while (!(await isReadyWithin(statusEveryMs))) {
      const status = statusOf(agent, minMembers);
      if (status !== shown) await notify(`--status=${status}`);
      shown = status;
    }
    await notify('--status=Ready.');
  } catch (error) {
    if (node.state !== 'alive') return;
    const fields = { component: 'agent', reason: errorMessage(error) };
    log.logger.warn(fields, 'systemd-notify could not tell systemd whether the agent is ready');
  } finally {
    over.abort();
  }
}

function statusOf({ node }: Subject, minMembers = 1): string {
  const { seeder } = internalsOf(node);
  const live = [...node.members.values()].filter(
    ({ status }) => status === 'alive' || status === 'suspect',
  ).length;
  const reasons = [
    node.isReady && 'it is fetching the services of its cluster',
    live < minMembers && `it knows ${live} of the ${minMembers} members that min_members asks for`,
    live === 1 && seeder.stats.length > 0 && whyAlone(seeder),
  ].filter((reason) => reason !== false);
  const text = reasons.join('; ') || 'it is looking for its cluster';
  // The text can quote a seed. A line break in it would begin another message to systemd.
  return `Not ready: ${printable(text).slice(0, statusCharactersMax)}.`;
}
