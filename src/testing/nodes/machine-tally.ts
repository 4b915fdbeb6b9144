/** Counts the traffic of a simulated machine. The counters are the same as those of a real node. */

import type { DropReason } from '../../core/codec.ts';
import { transportCounters } from '../../workers/network/transport.ts';

export class MachineTally {
  readonly counters = transportCounters();
  readonly drops = new Map<DropReason, number>();
  readonly streamDrops = new Map<DropReason, number>();
  streamsDialled = 0;
  streamsServed = 0;
  pausedMsMax = 0;

  sent(bytes: number): void {
    this.counters.packetsSent += 1;
    this.counters.bytesSent += bytes;
  }

  received(bytes: number, drops: readonly DropReason[]): void {
    this.counters.packetsReceived += 1;
    this.counters.bytesReceived += bytes;
    for (const reason of drops) this.drops.set(reason, (this.drops.get(reason) ?? 0) + 1);
  }

  streamSent(bytes: number): void {
    this.counters.bytesSent += bytes;
    this.counters.streamBytesSent += bytes;
  }

  streamReceived(bytes: number): void {
    this.counters.bytesReceived += bytes;
    this.counters.streamBytesReceived += bytes;
  }

  streamRefused(reason: DropReason): void {
    for (const counts of [this.drops, this.streamDrops]) {
      counts.set(reason, (counts.get(reason) ?? 0) + 1);
    }
  }

  paused(forMs: number): void {
    this.pausedMsMax = Math.max(this.pausedMsMax, Math.round(forMs));
  }
}
