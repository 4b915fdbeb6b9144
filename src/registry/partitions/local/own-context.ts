/** What all parts of an instance that owns partitions share. */

import type { PartitionCalls, PartitionTransition } from '../api.ts';
import type { OwnSettings } from './own-options.ts';
import type { PartitionView, ServiceContext } from '../claims/partition-view.ts';

export interface OwnContext extends ServiceContext, OwnSettings {
  readonly view: PartitionView;
  readonly calls: PartitionCalls;
  /** A new id for a disk. */
  drawId(): string;
  emit(transition: PartitionTransition): void;
  /** Asks for a review, which also saves the note and publishes the claim. */
  wake(): void;
}
