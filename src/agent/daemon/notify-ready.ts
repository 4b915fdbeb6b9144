/** Tells systemd when the agent is ready, if the agent runs in a unit with `Type=notify`. */

import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

import { errorMessage } from '../../model/error-message.ts';
import type { Environment } from '../agent-parts.ts';
import type { Agent } from './agent.ts';

/** Waits for the same condition as `folkmoot ready`. Never rejects. */
export async function notifyReady(
  { node, services, log }: Pick<Agent, 'node' | 'services' | 'log'>,
  environment: Environment,
): Promise<void> {
  if (!environment['NOTIFY_SOCKET']) return;
  try {
    await (services?.registry ?? node).ready();
    // systemd listens on a Unix datagram socket, which Node.js cannot open.
    await promisify(execFile)('systemd-notify', ['--ready'], { env: environment });
  } catch (error) {
    if (node.state !== 'alive') return;
    const fields = { component: 'agent', reason: errorMessage(error) };
    log.logger.warn(fields, 'systemd-notify could not tell systemd that the agent is ready');
  }
}
