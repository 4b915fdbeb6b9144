/** The network part of a simulated machine. It holds the encryption keys and a random generator, and decodes input. */

import type { Random } from '../../utils/random.ts';
import { randomInteger } from '../../utils/random.ts';
import { codec } from '../../wire/codec.ts';
import { openPacket, sealPacket } from '../../wire/packet.ts';
import type { OpenedPacket } from '../../wire/packet.ts';
import type { Security } from '../../wire/security.ts';
import { forkRandom } from '../fork-random.ts';
import { MachineTally } from './machine-tally.ts';
import type { SimulatedNodeSetup } from './node-setup.ts';
import { ObservedNode } from './observed-node.ts';
import type { Datagram } from '../occurrence.ts';
import type { SharedWire } from '../network/shared-wire.ts';
import { readStream } from '../network/stream-bytes.ts';
import type { World } from './world.ts';

const plain: Security = { keyring: undefined, label: '' };
/** With the option `checks: 'sampled'`, every Nth node gets all invariant checks. This value is N. */
const sampleEvery = 32;

export abstract class NetworkedNode extends ObservedNode {
  readonly index: number;
  security: Security;
  readonly networkRandom: Random;
  readonly tally = new MachineTally();
  /** Whether the invariant checks examine every packet that this node sends. */
  readonly isFullyChecked: boolean;
  protected readonly world: World;

  constructor(world: World, setup: SimulatedNodeSetup) {
    super(setup.id, setup.eventsKept);
    this.world = world;
    this.index = setup.index;
    this.security = setup.security;
    this.networkRandom = forkRandom(world.seed, `network/${setup.id}`);
    this.isFullyChecked =
      world.checks === 'all' || (world.checks === 'sampled' && setup.index % sampleEvery === 0);
  }

  /**
   * The shared cache that lets nodes skip encoding and decoding. `undefined` if this node needs real bytes.
   * A node needs real bytes for full invariant checks, compression, encryption or a cluster label.
   */
  get sharedWire(): SharedWire | undefined {
    const isShared = !this.isFullyChecked && !this.world.compression && isPlain(this.security);
    return isShared ? this.world.sharedWire : undefined;
  }

  /** Decodes a datagram. The result is cached in `datagram.opened`, and reused by nodes with the same keys. */
  protected open(datagram: Datagram): OpenedPacket {
    const { security } = this;
    const { opened } = datagram;
    const packet = opened?.with === security ? opened.packet : this.#openAnew(datagram);
    datagram.opened = { with: security, packet };
    this.tally.received(datagram.size, packet.drops);
    return packet;
  }

  /** Decodes the bytes from a stream. Decoding is skipped if the `sharedWire` cache still has the original message. */
  protected readStream(bytes: Uint8Array, isDialer: boolean): ReturnType<typeof readStream> {
    this.tally.streamReceived(bytes.length);
    const { security } = this;
    const cutAt = randomInteger(this.networkRandom, bytes.length);
    const message = this.sharedWire?.pushPullIn(bytes);
    if (message !== undefined) return { kind: 'message', message };
    return readStream({ bytes, cutAt, security, isDialer });
  }

  /** Decodes a datagram without using the cached result. Reads `parts` if it is set, and otherwise `bytes`. */
  #openAnew({ bytes, parts, checksum }: Datagram): OpenedPacket {
    const { security } = this;
    if (parts === undefined) return openPacket(bytes, security);
    const { sharedWire } = this.world;
    if (sharedWire !== undefined && isPlain(security)) return sharedWire.open(parts);
    const sealed = { security: plain, compression: false, checksum };
    return openPacket(sealPacket(codec.compound(parts), sealed), security);
  }
}

function isPlain({ keyring, label }: Security): boolean {
  return keyring === undefined && label === '';
}
