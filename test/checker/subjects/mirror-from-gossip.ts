/**
 * Mirrors under the checker: two of them copy from gossip to etcd, each through its own agent. A fault here lasts until
 * the next one strikes, so the readers have to agree while one of the mirrors is out of action.
 */

import { createNode, formatAddress } from 'folkmoot';
import { createRegistry } from 'folkmoot/registry';
import type { Registry } from 'folkmoot/registry';

import { cutOffSince } from '../../../src/backends/mirror/candidates.ts';
import type { Child } from '../../support/processes/child.ts';
import { EtcdServer } from '../../support/servers/etcd-server.ts';
import { etcdFixture } from '../../support/servers/server-fixtures.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import type { View } from '../history.ts';
import { ownerOf, viewOf } from '../program.mjs';
import { pauseChild } from '../subject.ts';
import type { Repair, Fixture, Subject, Witness } from '../subject.ts';
import { etcd } from './etcd.ts';
import { GatedAgent } from './gated-agent.ts';
import { startMirror } from './mirror.ts';

const ttlMs = 6_000;
const roles = ['working', 'standby'];

/** A mirror with its agent. */
interface Pair {
  readonly agent: GatedAgent;
  mirror: Child;
  restart(): void;
}

class GossipMirrorFixture implements Fixture {
  readonly #reader: Registry;
  readonly #pairs: readonly Pair[];
  #repair: Repair | void = undefined;

  private constructor(reader: Registry, pairs: readonly Pair[]) {
    this.#reader = reader;
    this.#pairs = pairs;
  }

  static async open(witness: Witness): Promise<GossipMirrorFixture> {
    const target = witness.keep(await EtcdServer.start());
    const store = witness.keep(await etcdFixture(target));
    const reader = witness.keep(await store.open('reader', { ttlMs }));
    const node = witness.keep(await createNode({ name: 'a', bind: '127.0.0.1:0', logger: false }));
    witness.born('a', ownerOf(await createRegistry(node)));
    witness.read('the reader of the copies', reader);
    const flags = ['-registry', `-retry-join=${formatAddress(node.address)}`];
    const pairs = ['1', '2'].map(async (name) => {
      const agent = await GatedAgent.start(witness, { name: `agent-${name}`, flags });
      const sides = ['-from=gossip', `-to=etcd://127.0.0.1:${target.port}?tls=true`];
      const start = () => witness.keep(startMirror(sides, ttlMs, agent));
      const pair: Pair = { agent, mirror: start(), restart: () => void (pair.mirror = start()) };
      witness.watch(() => ({ [`mirror ${name}`]: pair.mirror }));
      return pair;
    });
    return new GossipMirrorFixture(reader, await Promise.all(pairs));
  }

  async inspect(): Promise<Record<string, View>> {
    return { 'a look-up of the copies': viewOf(this.#reader) };
  }

  /** Repairs the previous fault, waits until both mirrors are ready, and then strikes one of them. */
  async strike(
    role: string,
    fault: (pair: Pair) => Promise<Repair> | Repair | void,
  ): Promise<void> {
    await this.#repair?.();
    const describe = 'one mirror works, and the other stands by';
    this.#repair = await fault(
      await waitFor(() => this.#find(role), { describe, deadlineMs: 60_000 }),
    );
  }

  #find(role: string): Pair | undefined {
    const ready = this.#reader
      .resolve('folkmoot-mirror')
      .filter(({ meta }) => Number(meta['since']) < cutOffSince)
      .toSorted((a, b) => Number(a.meta['since']) - Number(b.meta['since']))
      .flatMap(({ id }) =>
        this.#pairs.filter(({ mirror }) => mirror.text().includes(`Mirror ${id.split('/')[1]} `)),
      );
    return ready.length === 2 ? ready[roles.indexOf(role)] : undefined;
  }
}

const faultOf = (fault: Parameters<GossipMirrorFixture['strike']>[1]) => ({
  targets: roles,
  strike: (fixture: GossipMirrorFixture, role: string) => fixture.strike(role, fault),
});

export const mirrorFromGossip: Subject<GossipMirrorFixture> = {
  missing: etcd.missing,
  owners: ['a'],
  instancesEach: 6,
  ttlMs,
  // A mirror keeps what its restarted agent lacks for 15 s, and the takeover comes on top of that.
  settleMsMax: 45_000,
  faults: {
    'kill-agent': faultOf(({ agent }) => agent.end('SIGKILL')),
    'pause-agent': faultOf(({ agent }) => pauseChild(agent.child)),
    'silence-agent': faultOf(({ agent }) => agent.silence()),
    'kill-mirror': faultOf(async (pair) => {
      await pair.mirror.kill();
      return () => pair.restart();
    }),
  },
  open: (witness) => GossipMirrorFixture.open(witness),
};
