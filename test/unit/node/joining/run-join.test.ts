import { expect, it } from 'vitest';

import type { JoinTarget } from '../../../../src/core/input.ts';
import { runJoin } from '../../../../src/node/joining/run-join.ts';
import type { NodeParts } from '../../../../src/node/node-parts.ts';
import { keptWarnings } from '../../../support/results/kept-log.ts';

/** Joins a host name with `count` addresses, through an engine that dials nothing. Returns the error or the warnings. */
function join(count: number, { ownIp = '127.0.0.1', isUp = false } = {}): Promise<string> {
  const { warnings, logger } = keptWarnings();
  const ips = async () => Array.from({ length: count }, (_, index) => `192.0.2.${index}`);
  const own = { ip: ownIp, port: 7946 };
  const parts = {
    options: { logger, host: { openResolver: () => ({ ips }), interfaces: () => ({}) } },
    runtime: { bound: own, advertised: own },
    commands: {
      admit: async () => undefined,
      during: (work: () => unknown) => work(),
      run: async ({ targets }: { targets: JoinTarget[] }) => ({
        joined: isUp ? targets : [],
        failures: isUp ? [] : targets.map((target) => ({ target, reason: 'refused', text: '' })),
      }),
    },
  } as unknown as NodeParts;
  return runJoin(parts, ['fleet'], {}).then(() => JSON.stringify(warnings), String);
}

it('a join that reaches no other node says how many addresses it has skipped', async () => {
  expect(await join(70)).toMatch(/None of the addresses.*skipped 6 more/s);
  expect(await join(70, { ownIp: '192.0.2.1' })).toMatch(/skipped 6 more.*but this node itself/);
});

it('a join does not mention the limit if it succeeds, or has tried all addresses', async () => {
  expect(await join(70, { isUp: true })).toBe('[]');
  expect(await join(64)).toMatch(/not the RPC port\.$/);
});
