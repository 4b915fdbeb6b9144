/** Runs an agent of Serf or of Folkmoot as a process. Both take the same flags and answer the same RPC client. */

import { launchGoAgent } from '../../test/support/agents/go-agent.ts';
import { launchFolkmootAgent } from '../../test/support/agents/folkmoot-agent.ts';
import type { Child } from '../../test/support/processes/child.ts';
import type { Peer } from '../../test/support/machine/peer-records.ts';
import { connectRpc } from '../../src/ports/rpc/index.ts';
import type { RpcClient } from '../../src/ports/rpc/index.ts';
import { pause } from '../harness/pause.ts';

export type AgentKind = 'go' | 'folkmoot';

export type Profile = 'lan' | 'local';

export interface AgentOptions {
  readonly kind: AgentKind;
  readonly peer: Peer;
  readonly name: string;
  readonly profile: Profile;
  /** Flags that both kinds of agent accept, such as `-join=…` and `-tag=…`. */
  readonly flags?: readonly string[];
  /** Configuration keys for a Folkmoot agent. */
  readonly config?: Readonly<Record<string, unknown>>;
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
  /** Starts the agent again with the same name, addresses and flags. Does not wait until it is ready. */
  restart(): Promise<void>;
}

const readyDeadlineMs = 60_000;
/** The pause between two attempts to connect to the RPC port. */
const readyEveryMs = 1;

/** Starts the process. Does not wait until it is ready. */
export async function launch(options: AgentOptions): Promise<Agent> {
  const { kind, peer, name, profile, flags: own = [], config = {} } = options;
  // As in production, neither agent spends time on debug lines.
  const flags = ['-log-level=info', ...own];
  const started =
    kind === 'go'
      ? await launchGoAgent({ peer, name, profile, flags })
      : await launchFolkmootAgent({ name, config, flags: [`-profile=${profile}`, ...flags] });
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

/** Resolves to a client as soon as the agent answers the handshake. */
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
