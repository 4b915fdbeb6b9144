/** The long-running subcommands `monitor` and `query`, run as processes against Go agents. */

import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';

import { expect, it } from 'vitest';

import { Child } from '../support/processes/child.ts';
import { Resources } from '../support/processes/resources.ts';
import { startGoAgent } from '../support/agents/go-agent.ts';
import type { GoAgent } from '../support/agents/go-agent.ts';
import { describeWithPeers } from '../support/machine/peers.ts';
import { waitFor } from '../support/results/wait-for.ts';

const program = fileURLToPath(new URL('../../dist/agent/main.js', import.meta.url));

interface Outcome {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

function runFolkmoot(agent: GoAgent, args: readonly string[]): Promise<Outcome> {
  const env = { ...process.env, FOLKMOOT_RPC_ADDR: agent.rpcAddress };
  return new Promise((resolve, reject) => {
    const all = [program, ...args];
    execFile(process.execPath, all, { env, timeout: 20_000 }, (error, stdout, stderr) => {
      const exitCode = error === null ? 0 : error.code;
      if (typeof exitCode === 'number') resolve({ exitCode, stdout, stderr });
      else
        reject(new Error(`folkmoot ${args.join(' ')}: ${error?.message ?? ''}`, { cause: error }));
    });
  });
}

describeWithPeers('Folkmoot’s command line', (peer) => {
  it('says that a query is dispatched before anybody has answered', async () => {
    await using resources = new Resources();
    const agent = resources.add(await startGoAgent({ peer, name: 'a' }));
    const args = [program, 'query', '-tag=role=none', '-timeout=60s', 'load'];
    const env = { FOLKMOOT_RPC_ADDR: agent.rpcAddress };
    const child = resources.add(new Child({ command: process.execPath, args, env }));
    await waitFor(() => child.text() === "Query 'load' dispatched", { describe: 'it says so' });
    expect(child.hasEnded).toBe(false);
    child.signal('SIGINT');
    await child.ended;
    expect(child.process.exitCode).toBe(1);
  });

  it('monitors the log and the events, until Ctrl-C or the end of the agent', async () => {
    await using resources = new Resources();
    const agent = resources.add(await startGoAgent({ peer, name: 'a' }));
    const args = [program, 'monitor', '-log-level=debug'];
    const env = { FOLKMOOT_RPC_ADDR: agent.rpcAddress };
    const start = (): Child => resources.add(new Child({ command: process.execPath, args, env }));
    const [stopped, orphaned] = [start(), start()];
    for (const monitor of [stopped, orphaned]) {
      await waitFor(() => /\[INFO\] agent/.test(monitor.text()), { describe: 'the log is shown' });
    }
    const shown =
      /^Event Info:\n\tEvent: "user"\n\tLTime: \d+\n\tName: "deploy"\n\tPayload: \[\]byte\{0x34, 0x66, 0x32, 0x61\}\n\tCoalesce: false$/m;
    await waitFor(
      async () => {
        await runFolkmoot(agent, ['event', '-coalesce=false', 'deploy', '4f2a']);
        // The lines of one event may come one by one: what counts is that all are there.
        return [stopped, orphaned].every((child) => shown.test(child.text()));
      },
      { describe: 'both show the event, whole' },
    );
    stopped.signal('SIGINT');
    await stopped.ended;
    expect(stopped.process.exitCode).toBe(0);
    await agent.kill();
    await orphaned.ended;
    expect(orphaned.process.exitCode).toBe(1);
    expect(orphaned.text()).toContain('The agent ended the monitor');
  });
});
