/** What all parts of an instance that owns partitions share. */

import type { NodeLogger } from '../../node/logger.ts';
import type { Clock } from '../clock.ts';
import type { PartitionCalls } from './api.ts';
import type { OwnSettings } from './own-options.ts';
import type { PartitionView } from './partition-view.ts';
import type { Layout } from './placement.ts';

export interface OwnContext extends Layout, OwnSettings {
  readonly service: string;
  readonly view: PartitionView;
  readonly calls: PartitionCalls;
  readonly clock: Clock;
  readonly log: NodeLogger;
  /** A new id for a disk. */
  drawId(): string;
  /** Asks for a review, which also saves the note and publishes the claim. */
  wake(): void;
}
