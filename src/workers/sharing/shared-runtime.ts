/**
 * Runs a node that several processes share. One process runs the engine. When that process ends, the other processes
 * react as if the engine had crashed.
 */

import type { Command } from '../../core/input.ts';
import type { CommandValue } from '../../core/output.ts';
import type { SupervisionOptions } from '../../machines/supervision-machine.ts';
import { FolkmootError } from '../../model/error.ts';
import type { ToHost } from '../channel/port-protocol.ts';
import type {
  CommandListener,
  Runtime,
  RuntimeListener,
  RuntimeOptions,
  Sharing,
} from '../runtime.ts';
import { SupervisedRuntime } from '../supervision/supervised-runtime.ts';
import { threadCode } from '../thread-code.ts';
import { createPool } from '../thread-pool.ts';
import { Thread } from '../worker-host.ts';
import type { RebindingSocket } from './rebinding-socket.ts';
import { showPresence } from './presence.ts';
import { SharedInstance } from './shared-instance.ts';

/**
 * Supervision settings that allow many engine restarts, without back-off. In a rolling restart of the program, the
 * engine can move from process to process many times, and each move counts as an engine restart.
 */
const supervision: Partial<SupervisionOptions> = {
  restartsMax: 120,
  backoffMsMin: 0,
  backoffMsMax: 0,
};

/** @throws FolkmootError `ERR_BIND`, `ERR_OPTION`, `ERR_WORKER`. */
export async function startShared(
  options: RuntimeOptions,
  listener: RuntimeListener,
  sharing: Sharing,
  warn: (text: string) => void,
): Promise<Runtime> {
  const code = await threadCode();
  let known = sharing;
  const remember = (change: Partial<Sharing>): void => {
    known = { ...known, ...change };
  };
  let instance: SharedInstance | undefined;
  let presence: Promise<RebindingSocket | undefined> | undefined;
  const runtime = new SharedRuntime({
    runtime: options,
    listener,
    launch: (resumed, instanceListener) => {
      // The presence socket tells new processes that this process exists. Recreate the socket's file if it was deleted.
      // Without the file, a new process could start an engine that knows no members.
      void presence?.then((socket) => socket?.keep());
      const message = (sent: ToHost): void => {
        if (sent.kind === 'keys')
          remember({ keysVersion: sent.version ?? 0, configuredKeys: sent.configured });
        instanceListener.message(sent);
      };
      instance = new SharedInstance({
        runtime: resumed,
        sharing: known,
        listener: { ...instanceListener, message, remember },
        createThread: () => new Thread(createPool(code)),
      });
      return instance;
    },
    release: async () => (await presence)?.close(),
    supervision,
  });
  await runtime.started;
  presence = showPresence(sharing, warn);
  await presence;
  return Object.assign(runtime, { isSecondary: () => instance?.isSecondary === true });
}

class SharedRuntime extends SupervisedRuntime {
  override command(command: Command, listener?: CommandListener): Promise<CommandValue> {
    return command.kind === 'leave' ? this.#leave(command) : super.command(command, listener);
  }

  /**
   * Runs the leave command. Retries the command if the primary ends without answering. That can happen when all
   * processes stop at the same time.
   */
  async #leave(command: Command): Promise<CommandValue> {
    for (;;) {
      await this.running();
      try {
        const value = await super.command(command);
        // Close the runtime, because a process that has left the cluster must not run the engine or take it over.
        await this.close();
        return value;
      } catch (error) {
        if (!FolkmootError.is(error) || error.code !== 'ERR_WORKER') throw error;
      }
    }
  }
}
