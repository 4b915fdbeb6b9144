/** A Go agent and a Folkmoot agent end at the same signals, with the same exit code and member status. */
// @module-tag long

import { expect, it } from 'vitest';

import { Resources } from '../support/processes/resources.ts';
import { startGoAgent } from '../support/agents/go-agent.ts';
import type { GoAgent } from '../support/agents/go-agent.ts';
import { startFolkmootAgent } from '../support/agents/folkmoot-agent.ts';
import type { FolkmootAgent } from '../support/agents/folkmoot-agent.ts';
import { describeWithPeers } from '../support/machine/peers.ts';
import { waitFor } from '../support/results/wait-for.ts';

interface Case {
  readonly config: Readonly<Record<string, unknown>>;
  readonly signals: readonly NodeJS.Signals[];
  readonly exitCode: number;
  /** What the others see it as at last. */
  readonly status: 'left' | 'failed' | 'either';
  /**
   * In the wan profile a leave takes a Go agent 5 s if there is one other member, and 2 s if there are two:
   * more members make it send its messages sooner. It takes Folkmoot a second.
   */
  readonly profile?: 'wan';
  /** Stopped while it leaves, until it has waited for longer than it does. */
  readonly shouldStop?: true;
}

const cases: Readonly<Record<string, Case>> = {
  interrupt: { config: {}, signals: ['SIGINT'], exitCode: 0, status: 'left' },
  'interrupt-skipped': {
    config: { skip_leave_on_interrupt: true },
    signals: ['SIGINT'],
    exitCode: 1,
    status: 'failed',
  },
  terminate: { config: {}, signals: ['SIGTERM'], exitCode: 1, status: 'failed' },
  'terminate-leaves': {
    config: { leave_on_terminate: true },
    signals: ['SIGTERM'],
    exitCode: 0,
    status: 'left',
  },
  'too-slow': {
    config: {},
    signals: ['SIGINT'],
    exitCode: 1,
    status: 'either',
    profile: 'wan',
    shouldStop: true,
  },
  twice: {
    config: {},
    signals: ['SIGINT', 'SIGTERM'],
    exitCode: 1,
    status: 'either',
    profile: 'wan',
  },
};

/** Longer than both wait for a leave: 3 s. */
const gracefulMs = 3_200;

const textOf = (agent: GoAgent | FolkmootAgent): string =>
  'log' in agent ? agent.log : agent.text;

/** Ends it as the case says; resolves to the exit code. */
async function end(agent: GoAgent | FolkmootAgent, what: Case): Promise<number | null> {
  const [first = 'SIGINT', ...others] = what.signals;
  agent.signal(first);
  if (others.length > 0 || what.shouldStop) {
    await waitFor(() => textOf(agent).includes('Gracefully shutting down agent...'), {
      describe: 'it leaves',
      everyMs: 10,
    });
  }
  if (what.shouldStop) {
    agent.signal('SIGSTOP');
    const stoppedAt = performance.now();
    await waitFor(() => performance.now() - stoppedAt > gracefulMs, { describe: 'time is over' });
    agent.signal('SIGCONT');
  }
  for (const signal of others) agent.signal(signal);
  return agent.exitCode();
}

describeWithPeers('at a signal', (peer) => {
  it.for(Object.entries(cases))(
    'a Go agent and a Folkmoot agent end alike: %s',
    async ([name, what]) => {
      await using resources = new Resources();
      const { config, exitCode, status, profile = 'local' } = what;
      // Each leaves a cluster of two, so that how long it takes does not depend on the other.
      const [besideGo, besideFolkmoot] = await Promise.all([
        startGoAgent({ peer, name: 'beside-go', profile }),
        startGoAgent({ peer, name: 'beside-folkmoot', profile }),
      ]);
      resources.add(besideGo);
      resources.add(besideFolkmoot);
      const [go, folkmoot] = await Promise.all([
        startGoAgent({ peer, name: `go-${name}`, profile, join: [besideGo.address], config }),
        startFolkmootAgent({
          name: `folkmoot-${name}`,
          config,
          flags: [`-profile=${profile}`, `-join=${besideFolkmoot.address}`],
        }),
      ]);
      resources.add(go);
      resources.add(folkmoot);
      expect(await Promise.all([end(go, what), end(folkmoot, what)])).toEqual([exitCode, exitCode]);
      expect(textOf(folkmoot)).toMatch(/^==> Caught signal: (?:interrupt|terminated)$/m);
      expect(textOf(go)).toMatch(/^==> Caught signal: (?:interrupt|terminated)$/m);
      if (status === 'either') return;
      await waitFor(
        async () => {
          const [goView, folkmootView] = await Promise.all([
            besideGo.view(),
            besideFolkmoot.view(),
          ]);
          expect([goView[go.name]?.status, folkmootView[folkmoot.name]?.status]).toEqual([
            status,
            status,
          ]);
          return true;
        },
        { describe: `both are ${status}`, deadlineMs: 60_000 },
      );
    },
  );
});
