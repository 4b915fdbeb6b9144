/** Servers start during a move or a cut. Each story has a stale read if one rule of the partitions is taken out. */

import { settledMs } from './quorum-story.ts';
import type { QuorumStory } from './quorum-story.ts';

export const newcomerStories: readonly QuorumStory[] = [
  // Servers that start on both sides of a cut do not copy from the halves of a group that moves.
  {
    copies: 3,
    spare: 1,
    copyMs: 50,
    lagsMs: [1],
    detectionMs: 8000,
    steps: [
      ['remove', 75, 1200],
      ['cut', 54, 1200],
      ['add', 442, 0],
      ['add behind the cut', 310, 4000],
      ['add behind the cut', 1, settledMs],
    ],
    startMs: 20000,
  },
  // A single holder is no source, unless it says so.
  {
    copies: 3,
    spare: 2,
    copyMs: 2500,
    lagsMs: [300, 50, 1],
    detectionMs: 8000,
    steps: [
      ['cut', 509, 300],
      ['add', 442, 300],
      ['add behind the cut', 506, settledMs],
    ],
    startMs: 20000,
  },
  // A new server does not copy at once from one of two holders whose other partitions move.
  {
    copies: 3,
    spare: 1,
    copyMs: 50,
    lagsMs: [300],
    steps: [
      ['add', 414, 2700],
      ['heal', 451, 2700],
      ['cut', 498, 300],
      ['add', 300, 300],
      ['add', 44, 300],
      ['add', 505, 0],
      ['add behind the cut', 5, 300],
      ['add', 50, settledMs],
    ],
    startMs: 20000,
  },
  // A new copy awaits the others until none of them owes a sync.
  {
    copies: 3,
    spare: 0,
    copyMs: 50,
    lagsMs: [300],
    steps: [
      ['add behind the cut', 153, 0],
      ['start all', 454, 1200],
      ['power loss', 68, 300],
      ['cut', 301, 1200],
      ['power loss', 396, settledMs],
    ],
    saveMs: 800,
    opensMs: [10, 10, 5000, 10, 5000],
    startMs: 20000,
  },
  // Only the holders that the sender has asked count as reached.
  {
    copies: 3,
    spare: 2,
    copyMs: 50,
    lagsMs: [50, 300],
    steps: [
      ['remove', 430, 2700],
      ['cut', 484, 300],
      ['add', 212, 0],
      ['add', 338, 0],
      ['start all', 411, 300],
      ['power loss of all', 473, settledMs],
    ],
    syncMs: 1000,
    startMs: 20000,
  },
  // Two copies from a lone holder are no quorum until it has synced.
  {
    copies: 3,
    spare: 0,
    copyMs: 50,
    lagsMs: [300],
    steps: [
      ['remove', 177, 2700],
      ['remove', 259, 1200],
      ['cut', 16, 1200],
      ['add', 8, 0],
      ['add', 467, 300],
      ['start all', 83, 300],
      ['add', 179, 0],
      ['add', 3, 300],
    ],
    startMs: 20000,
  },
  // A copy that is made in maintenance awaits the others until it is usable, and they have noticed that.
  {
    copies: 3,
    spare: 2,
    copyMs: 50,
    lagsMs: [300],
    detectionMs: 8000,
    steps: [
      ['maintenance', 54, 0],
      ['remove', 136, 4000],
      ['maintenance', 358, 1000],
      ['remove', 427, 4000],
      ['cut', 135, settledMs],
    ],
    startMs: 20000,
  },
  // A new server does not copy from a holder that has never heard of it.
  {
    copies: 3,
    spare: 0,
    copyMs: 50,
    lagsMs: [1],
    steps: [
      ['cut', 18, 1000],
      ['add behind the cut', 468, 300],
      ['add behind the cut', 509, 300],
      ['add', 272, 0],
      ['add', 408, 300],
      ['add behind the cut', 504, 2000],
    ],
    meetMs: 3000,
    relaysRecords: true,
    failingEarly: [2, 4],
  },
  // A holder that is back from a cut confirms a write with one that has not heard of two new copies.
  {
    copies: 3,
    spare: 0,
    copyMs: 50,
    lagsMs: [1, 300],
    steps: [
      ['cut', 507, 3000],
      ['add behind the cut', 283, 300],
      ['add behind the cut', 58, 300],
      ['add behind the cut', 473, 0],
      ['add', 75, 0],
      ['add behind the cut', 60, 1000],
    ],
    meetMs: 3000,
    relaysRecords: true,
    failingEarly: [0, 2, 3, 4],
  },
  // Two copies that finish behind a cut do not serve without the holders that have never heard of them.
  {
    copies: 3,
    spare: 0,
    copyMs: 4000,
    lagsMs: [50],
    detectionMs: 8000,
    steps: [
      ['add', 5, 0],
      ['add', 143, 0],
      ['add', 8, 1200],
      ['cut', 122, 12000],
    ],
    startMs: 12000,
    isCopyBuffered: true,
  },
];
