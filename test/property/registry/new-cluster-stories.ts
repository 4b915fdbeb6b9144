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
  // A server that starts just after a cut neither creates partitions nor copies them.
  {
    copies: 3,
    spare: 1,
    copyMs: 50,
    lagsMs: [1],
    detectionMs: 8000,
    steps: [
      ['cut', 3, 1000],
      ['add behind the cut', 2, 1000],
      ['add behind the cut', 299, 0],
      ['start all', 170, settledMs],
    ],
    opensMs: [5000],
    startMs: 30,
  },
  // A founder that has noticed a cut lets nobody join the creation.
  {
    copies: 3,
    spare: 1,
    copyMs: 50,
    lagsMs: [1],
    steps: [
      ['cut', 3, 1000],
      ['add behind the cut', 2, 1000],
      ['cut', 370, 0],
      ['start all', 170, settledMs],
    ],
    opensMs: [5000],
    startMs: 30,
  },
  // An owner that was displaced on one side of a cut can be an owner on the other.
  {
    copies: 3,
    spare: 1,
    copyMs: 2500,
    lagsMs: [300],
    steps: [
      ['cut', 499, 0],
      ['add behind the cut', 498, 1000],
      ['add behind the cut', 405, 1000],
      ['cut', 177, settledMs],
    ],
    saveMs: 800,
    opensMs: [10, 5000, 5000, 10, 2500],
    startMs: 300,
  },
  // A lone first copy that resumes needs the other copies until they have synced.
  {
    copies: 3,
    spare: 2,
    copyMs: 50,
    lagsMs: [1, 300],
    steps: [
      ['cut', 6, 1000],
      ['add behind the cut', 143, 12000],
      ['cut', 295, settledMs],
      ['add behind the cut', 274, settledMs],
    ],
    opensMs: [5000, 2500, 2500],
    startMs: 30,
  },
  // After a restart, any founder may have been an owner.
  {
    copies: 5,
    spare: 1,
    copyMs: 2500,
    lagsMs: [1, 1],
    steps: [
      ['cut', 163, 300],
      ['add behind the cut', 136, 12000],
      ['power loss of all', 2, 300],
      ['start all', 232, settledMs],
    ],
    opensMs: [2500, 2500, 10],
    startMs: 300,
  },
  // A new server does not copy from a first copy that has not noticed a cut.
  {
    copies: 3,
    spare: 1,
    copyMs: 50,
    lagsMs: [50, 1, 1],
    steps: [
      ['cut', 157, 1000],
      ['add', 29, 0],
      ['add', 496, 1000],
      ['start all', 316, settledMs],
    ],
    opensMs: [5000, 10, 5000, 10],
    startMs: 300,
    meetMs: 1500,
    relaysRecords: true,
  },
  // A new server joins the creation only when all founders have heard of it.
  {
    copies: 3,
    spare: 0,
    copyMs: 50,
    lagsMs: [1],
    steps: [
      ['crash', 417, 0],
      ['cut', 435, 0],
      ['add', 98, 1000],
      ['start all', 507, settledMs],
    ],
    opensMs: [2500],
    startMs: 150,
    meetMs: 1500,
    relaysRecords: true,
    failingEarly: [0, 1, 2, 3, 4],
  },
  // A lone first copy does not resume beside founders that have passed its partition on.
  {
    copies: 3,
    spare: 1,
    copyMs: 50,
    lagsMs: [300],
    steps: [
      ['cut', 2, 12000],
      ['add', 351, 4000],
      ['add', 506, 4000],
      ['add', 507, 12000],
      ['cut', 15, 12000],
      ['start all', 7, 12000],
    ],
    opensMs: [2500, 10, 2500],
    startMs: 150,
  },
  // A first copy is not confirmed between the failures of two owners behind one cut.
  {
    copies: 5,
    spare: 0,
    copyMs: 50,
    lagsMs: [1],
    detectionMs: 8000,
    steps: [
      ['add', 3, 0],
      ['cut', 293, 12000],
    ],
    opensMs: [5000, 2500, 10, 10, 10],
    startMs: 300,
    meetMs: 1500,
    relaysRecords: true,
    failingEarly: [0, 1, 2, 3],
  },
];
