/** The runtime of a node that several processes share. Losing the primary is handled like losing a worker thread. */

import type { Command } from '../../core/input.ts';
import type { CommandValue } from '../../core/output.ts';
import type { SupervisionOptions } from '../../machines/supervision-machine.ts';
import { FolkmootError } from '../../model/error.ts';
import type { ToHost } from '../port-protocol.ts';
import type {
  CommandListener,
  Runtime,
  RuntimeListener,
  RuntimeOptions,
  Sharing,
} from '../runtime.ts';
import { SupervisedRuntime } from '../supervised-runtime.ts';
import { threadCode } from '../thread-code.ts';
import { createPool } from '../thread-pool.ts';
import { Thread } from '../worker-host.ts';
import type { KeptSocket } from './kept-socket.ts';
import { showPresence } from './presence.ts';
import { SharedInstance } from './shared-instance.ts';

/** The restart limit is high and there is no back-off, because a rolling restart ends one primary after another. */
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
): Promise<Runtime> {
  const code = await threadCode();
  let known = sharing;
  const remember = (change: Partial<Sharing>): void => {
    known = { ...known, ...change };
  };
  let instance: SharedInstance | undefined;
  let presence: Promise<KeptSocket | undefined> | undefined;
  const runtime = new SharedRuntime({
    runtime: options,
    listener,
    launch: (resumed, instanceListener) => {
      // Make sure that this process's presence socket exists, because new processes look for it during a takeover.
      void presence?.then((socket) => socket?.keep());
      const message = (told: ToHost): void => {
        if (told.kind === 'keys') remember({ keysVersion: told.version ?? 0 });
        instanceListener.message(told);
      };
      instance = new SharedInstance({
        runtime: resumed,
        sharing: known,
        listener: { ...instanceListener, message, remember },
        createThread: () => new Thread(createPool(code)),
      });
      return instance;
    },
    // Do not hold the port between engines, because the next primary must be able to bind it.
    placeholder: { keep: () => undefined, release: () => Promise.resolve() },
    release: async () => (await presence)?.close(),
    supervision,
  });
  await runtime.started;
  presence = showPresence(sharing);
  await presence;
  return Object.assign(runtime, { isSecondary: () => instance?.isSecondary === true });
}

class SharedRuntime extends SupervisedRuntime {
  override command(command: Command, listener?: CommandListener): Promise<CommandValue> {
    return command.kind === 'leave' ? this.#leave(command) : super.command(command, listener);
  }

  /** Runs the leave command, and repeats it if the primary is lost. All processes often leave at the same time. */
  async #leave(command: Command): Promise<CommandValue> {
    for (;;) {
      await this.running();
      try {
        const value = await super.command(command);
        // A process that has left must neither stay the primary nor become it.
        await this.close();
        return value;
      } catch (error) {
        if (!FolkmootError.is(error) || error.code !== 'ERR_WORKER') throw error;
      }
    }
  }
}
