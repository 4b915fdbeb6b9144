/** What all parts of an instance that owns partitions share. */

import type { PartitionContext, PartitionState } from '../../../machines/partition-machine.ts';
import type { PartitionCalls, PartitionTransition } from '../api.ts';
import type { OwnSettings } from './own-options.ts';
import type { PartitionView, ServiceContext } from '../claims/partition-view.ts';

export interface OwnContext extends ServiceContext, OwnSettings {
  readonly view: PartitionView;
  readonly calls: PartitionCalls;
  /** A new id for a disk. */
  randomId(): string;
  emit(transition: PartitionTransition): void;
  /** Asks for a review, which also saves the note and publishes the claim. */
  wake(): void;
}

/** This process's instance. */
export interface Self {
  readonly key: string;
  readonly node: string;
  readonly isDraining: boolean;
  /** Whether the drain is for a planned restart, which keeps the data. */
  readonly isRestarting: boolean;
  /** Whether the instance has ever counted for placement. Until then, it cannot know which partitions it owns. */
  readonly hasBeenPlaced: boolean;
}

/** One partition on this instance: a snapshot of its `partitionMachine`. */
export interface LocalPartition extends PartitionContext {
  readonly partition: number;
  readonly state: PartitionState;
}
