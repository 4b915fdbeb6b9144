/** Simulates tethers: idle TCP connections that are kept open only to detect the death of the peer's process. */

import type { SimulatedNetwork } from './network.ts';
import type { SimulatedStream } from '../occurrence.ts';
import type { SimulatedNode } from '../nodes/simulated-node.ts';
import type { World } from '../nodes/world.ts';

interface End {
  readonly node: SimulatedNode;
  readonly epoch: number;
  readonly tether: number;
}

interface Link {
  readonly ends: readonly [End, End];
}

/** How a tether closes: with the close notice, by the end of a process, or by a middlebox. */
type Closing = 'notice' | 'death' | 'reset';

export class TetherLinks {
  readonly #world: World<SimulatedNode>;
  readonly #network: SimulatedNetwork;
  readonly #links = new Map<SimulatedNode, Set<Link>>();

  constructor(world: World<SimulatedNode>, network: SimulatedNetwork) {
    this.#world = world;
    this.#network = network;
  }

  /** Called when the listening node agrees to keep a stream open. `tether` is that node's id for the connection. */
  add(
    { dialler, diallerEpoch, listener, tether: dialled }: SimulatedStream<SimulatedNode>,
    tether: number,
  ): void {
    if (dialled === undefined) return;
    const one = { node: dialler, epoch: diallerEpoch, tether: dialled };
    const other = { node: listener, epoch: listener.epoch, tether };
    const link: Link = { ends: [one, other] };
    // If the connecting node has died in the meantime, close the listening node's end of the connection.
    if (!dialler.isUp || dialler.epoch !== diallerEpoch)
      return this.#close(other, dialler, 'death');
    for (const { node } of link.ends) this.#of(node).add(link);
  }

  /** Closes a tether, and tells the peer that the close is intentional. */
  release(node: SimulatedNode, tether: number): void {
    for (const link of this.#of(node)) {
      const own = link.ends.find((end) => end.node === node && end.tether === tether);
      if (own !== undefined) this.#end(link, own, 'notice');
    }
  }

  /** Closes the tethers of a dead process. Peers are told only if the machine is still up. */
  sever(node: SimulatedNode, isHostDown: boolean): void {
    for (const link of this.#of(node)) {
      const own = link.ends.find((end) => end.node === node);
      if (own !== undefined && !isHostDown) this.#end(link, own, 'death');
    }
    this.#links.delete(node);
  }

  /** Closes both ends of a node's tethers, as a middlebox does that has lost its state. */
  reset(node: SimulatedNode): void {
    for (const link of this.#of(node)) {
      for (const end of link.ends) this.#end(link, end, 'reset');
    }
  }

  #end(link: Link, own: End, closing: Closing): void {
    for (const end of link.ends) {
      this.#of(end.node).delete(link);
      if (end !== own) this.#close(end, own.node, closing);
    }
  }

  /**
   * Tells `node` that its peer has closed the tether between them. If the network path from the peer is cut, `node`
   * gets no notification and must rely on its failure detector.
   */
  #close({ node, epoch, tether }: End, from: SimulatedNode, closing: Closing): void {
    const route = { from: from.index, to: node.index };
    const flightMs = this.#network.flight(route, from.networkRandom);
    if (flightMs === undefined) return;
    const time = this.#world.now + flightMs;
    this.#world.schedule({
      kind: 'tether-closed',
      node,
      epoch,
      tether,
      hasParted: closing === 'notice',
      isClean: closing !== 'reset',
      time,
    });
  }

  #of(node: SimulatedNode): Set<Link> {
    return this.#links.getOrInsertComputed(node, () => new Set());
  }
}
