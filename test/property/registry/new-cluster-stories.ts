/** Faults during the creation. Each story has a stale read if one rule of the first copies is taken out. */

import { settledMs } from './quorum-story.ts';
import type { QuorumStory } from './quorum-story.ts';

export const newClusterStories: readonly QuorumStory[] = [
  // In a new cluster, a quorum has most of `copies`.
  { copies: 5, spare: 1, copyMs: 50, lagsMs: [300, 1], startMs: 150, steps: [['crash', 1, 1_000]] },
  // A first copy that has not heard of the others resumes only beside all founders.
  {
    copies: 5,
    spare: 2,
    copyMs: 2_500,
    lagsMs: [300, 50],
    startMs: 150,
    steps: [
      ['power loss of all', 0, 12_000],
      ['cut', 422, 4_000],
      ['start all', 0, 30_000],
    ],
  },
  // A cut during the creation does not let both sides serve.
  {
    copies: 5,
    spare: 1,
    copyMs: 2500,
    lagsMs: [1, 1],
    detectionMs: 8000,
    steps: [['cut', 145, settledMs]],
    opensMs: [2500, 2500, 2500, 10, 5000],
    startMs: 300,
  },
  // A first copy needs most of all who start the partition, also of former owners.
  {
    copies: 3,
    spare: 0,
    copyMs: 50,
    lagsMs: [1],
    steps: [
      ['add behind the cut', 318, 4000],
      ['cut', 325, 4000],
    ],
    opensMs: [5000, 5000, 10, 10],
    startMs: 300,
  },
  // A first copy that hands over behind a cut gives its heir no majority.
  {
    copies: 3,
    spare: 2,
    copyMs: 2500,
    lagsMs: [1],
    steps: [
      ['cut', 302, 1000],
      ['remove', 158, settledMs],
    ],
    opensMs: [5000, 5000, 10, 10],
    startMs: 300,
  },
  // A lone first copy stays unconfirmed over a restart.
  {
    copies: 3,
    spare: 1,
    copyMs: 50,
    lagsMs: [50, 300, 50],
    steps: [
      ['add behind the cut', 416, 0],
      ['crash', 373, settledMs],
      ['cut', 470, 1000],
      ['start', 417, 0],
      ['planned restart', 276, settledMs],
    ],
    startMs: 150,
  },
];
