/** An agent in place of a Consul agent: with HTTP, DNS for `consul`, and a data directory. */

import { startFolkmootAgent } from './folkmoot-agent.ts';
import type { FolkmootAgent } from './folkmoot-agent.ts';
import { freePort } from '../machine/ports.ts';
import { makeFolder, removeFolder } from '../machine/temporary-folder.ts';
import { waitFor } from '../results/wait-for.ts';

const ip = '127.0.0.1';

export interface Ports {
  readonly httpPort: number;
  readonly dnsPort: number;
}

export interface HttpAgent extends Ports, AsyncDisposable {
  readonly process: FolkmootAgent;
  /** Ends it by a signal, starts it again, and resolves when it is ready. */
  restart(signal?: NodeJS.Signals): Promise<void>;
}

export interface HttpAgentOptions {
  readonly name: string;
  readonly seed?: HttpAgent;
  readonly config?: Readonly<Record<string, unknown>>;
}

/** Resolves when it is ready. */
export async function startHttpAgent({
  name,
  seed,
  config = {},
}: HttpAgentOptions): Promise<HttpAgent> {
  const [httpPort, dnsPort] = [await freePort(ip), await freePort(ip)];
  const data = makeFolder();
  const flags = [
    `-http-addr=${ip}:${httpPort}`,
    `-dns-addr=${ip}:${dnsPort}`,
    '-dns-domain=consul',
    `-data-dir=${data}`,
    ...(seed === undefined ? [] : [`-retry-join=${seed.process.address}`]),
  ];
  const process = await startFolkmootAgent({ name, flags, config, logLevel: 'file' });
  const isReady = async (): Promise<void> => {
    const probe = async (): Promise<boolean> => {
      if (process.hasEnded) throw new Error(`it ended\n${process.text}`);
      return (await (await fetch(`http://${ip}:${httpPort}/ready`)).text()) === 'ready';
    };
    await waitFor(probe, { describe: `${name} is ready`, deadlineMs: 60_000 });
  };
  await isReady();
  return {
    httpPort,
    dnsPort,
    process,
    restart: async (signal = 'SIGKILL') => {
      process.signal(signal);
      await process.exitCode();
      process.start();
      await isReady();
    },
    [Symbol.asyncDispose]: async () => {
      await process[Symbol.asyncDispose]();
      await removeFolder(data);
    },
  };
}
