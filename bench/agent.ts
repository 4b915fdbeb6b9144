/** An agent as a process, Go's or ours: both are started by the same flags and reached by the same client. */

import { launchGoAgent } from '../test/support/go-agent.ts';
import { launchOurAgent } from '../test/support/our-agent.ts';
import type { Child } from '../test/support/child.ts';
import type { Peer } from '../test/support/peer-records.ts';
import { connectRpc } from '../src/ports/rpc/index.ts';
import type { RpcClient } from '../src/ports/rpc/index.ts';
import { pause } from './pause.ts';

export type AgentKind = 'go' | 'ours';

export type Profile = 'lan' | 'local';

export interface AgentOptions {
  readonly kind: AgentKind;
  readonly peer: Peer;
  readonly name: string;
  readonly profile: Profile;
  /** Of both kinds: `-join=…`, `-tag=…`. */
  readonly flags?: readonly string[];
  /** The command of another version of Folkmoot. */
  readonly script?: string;
}

export interface Agent extends AsyncDisposable {
  readonly kind: AgentKind;
  readonly name: string;
  readonly address: string;
  readonly rpcAddress: string;
  /** The process that runs now, or ran last. */
  readonly child: Child;
  /** `SIGKILL`; resolves when the process is gone. */
  kill(): Promise<void>;
  /** Starts it again: same name, addresses and flags. Waits for nothing. */
  restart(): Promise<void>;
}

const readyDeadlineMs = 60_000;
/** Between two attempts to reach a port that nobody listens on yet. */
const readyEveryMs = 1;

/** Starts the process, and waits for nothing. */
export async function launch(options: AgentOptions): Promise<Agent> {
  const { kind, peer, name, profile, flags: own = [], script } = options;
  // What operators run: neither side spends time on debug lines.
  const flags = ['-log-level=info', ...own];
  const started =
    kind === 'go'
      ? await launchGoAgent({ peer, name, profile, flags })
      : await launchOurAgent({
          name,
          flags: [`-profile=${profile}`, ...flags],
          ...(script !== undefined && { script }),
        });
  return {
    kind,
    name,
    address: started.address,
    rpcAddress: started.rpcAddress,
    get child() {
      return started.child;
    },
    kill: () => started.kill(),
    restart: async () => ('launch' in started ? started.launch() : started.start()),
    [Symbol.asyncDispose]: () => started[Symbol.asyncDispose](),
  };
}

/** A client, as soon as the agent answers its handshake. */
export async function whenReady(agent: Agent): Promise<RpcClient> {
  const { address, rpcAddress, child } = agent;
  const deadlineMs = performance.now() + readyDeadlineMs;
  for (;;) {
    try {
      return await connectRpc({ address: rpcAddress });
    } catch (error) {
      const isOver = child.hasEnded || performance.now() > deadlineMs;
      if (isOver) throw new Error(`${address} is not reached\n${child.text()}`, { cause: error });
      await pause(readyEveryMs);
    }
  }
}
