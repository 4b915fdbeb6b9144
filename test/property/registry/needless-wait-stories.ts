/** In each of these stories, a partition waits without need if one rule is taken out. */

import { settledMs } from './quorum-story.ts';
import type { QuorumStory } from './quorum-story.ts';

export const livenessStories: readonly QuorumStory[] = [
  // A group forgets a member whose copy is replaced.
  {
    copies: 3,
    spare: 2,
    copyMs: 2_500,
    lagsMs: [50, 300],
    steps: [
      ['allowed stop', 42, settledMs],
      ['cut', 171, 12_000],
      ['start all', 356, settledMs],
    ],
  },
  // It does so at once, even within `graceMs`.
  {
    copies: 3,
    spare: 1,
    copyMs: 2_500,
    lagsMs: [300, 300, 1],
    steps: [
      ['add', 464, 1_000],
      ['power loss', 92, 12_000],
      ['cut', 88, settledMs],
    ],
  },
  // A disk stays the same member under a new name.
  {
    copies: 3,
    spare: 1,
    copyMs: 50,
    lagsMs: [50, 1],
    steps: [
      ['power loss of all', 358, 0],
      ['start under a new name', 290, 12_000],
      ['cut', 434, 1_000],
      ['start all', 322, settledMs],
    ],
  },
  // A disk gets its note before its first file.
  {
    copies: 3,
    spare: 0,
    copyMs: 50,
    lagsMs: [300],
    detectionMs: 8_000,
    steps: [
      ['crash', 371, 4_000],
      ['add', 253, 0],
      ['cut', 158, 12_000],
      ['planned restart', 470, 4_000],
    ],
  },
  // A new copy serves only when the note has it.
  {
    copies: 4,
    spare: 1,
    copyMs: 50,
    lagsMs: [1],
    syncMs: 2_500,
    saveMs: 800,
    steps: [
      ['add', 306, 0],
      ['remove', 52, 1_000],
      ['power loss of all', 70, settledMs],
      ['cut', 348, 1_000],
      ['start all', 110, settledMs],
    ],
  },
  // Nobody waits for a file whose creation was cut short.
  {
    copies: 3,
    spare: 1,
    copyMs: 2_500,
    lagsMs: [1, 50, 50],
    startMs: 30,
    saveMs: 800,
    detectionMs: 8_000,
    steps: [
      ['start', 57, 1_000],
      ['power loss of all', 493, 1_000],
    ],
  },
  // A few holders say that they are enough to copy from.
  {
    copies: 3,
    spare: 0,
    copyMs: 2_500,
    lagsMs: [50, 300],
    syncMs: 1_000,
    detectionMs: 8_000,
    steps: [
      ['remove', 45, settledMs],
      ['remove', 371, settledMs],
    ],
  },
  // The last copies serve, wherever they belong.
  {
    copies: 4,
    spare: 1,
    copyMs: 50,
    lagsMs: [50],
    detectionMs: 8_000,
    steps: [
      ['add', 443, 4_000],
      ['allowed stop', 358, 12_000],
      ['power loss of all', 412, 1_000],
      ['add', 81, 300],
    ],
  },
  // A former holder does not return beside as many holders as `copies`.
  {
    copies: 3,
    spare: 4,
    copyMs: 50,
    lagsMs: [1, 300],
    detectionMs: 8_000,
    steps: [
      ['start', 74, 17_000],
      ['remove', 508, 300],
      ['start', 129, settledMs],
      ['cut', 488, settledMs],
      ['cut', 431, 17_000],
      ['cut', 386, 4_000],
      ['start', 433, 300],
      ['heal', 315, 1_000],
      ['cut', 256, 4_000],
    ],
  },
  // A group forgets a server that has handed over.
  {
    copies: 3,
    spare: 2,
    copyMs: 50,
    lagsMs: [50, 50, 300],
    detectionMs: 8_000,
    steps: [
      ['add', 440, settledMs],
      ['remove', 214, 0],
      ['remove', 234, 300],
      ['remove', 139, 0],
    ],
  },
  // A server that has handed over does not return during its stop.
  {
    copies: 5,
    spare: 0,
    copyMs: 50,
    lagsMs: [1, 300],
    detectionMs: 8_000,
    steps: [
      ['crash', 425, 12_000],
      ['remove', 86, 0],
      ['remove', 427, settledMs],
      ['start', 324, 12_000],
      ['crash', 155, settledMs],
    ],
  },
  // A copy that is made from a served partition forgets its old group.
  {
    copies: 3,
    spare: 0,
    copyMs: 2_500,
    lagsMs: [50, 300],
    syncMs: 1_000,
    detectionMs: 8_000,
    steps: [
      ['remove', 45, settledMs],
      ['remove', 371, settledMs],
      ['add', 146, 1_000],
      ['remove', 286, 12_000],
      ['start', 303, settledMs],
    ],
  },
  // A group changes only when all holders have synced.
  {
    copies: 4,
    spare: 0,
    copyMs: 50,
    lagsMs: [300, 1],
    syncMs: 1_000,
    steps: [
      ['remove', 275, settledMs],
      ['add', 71, 12_000],
      ['add', 139, settledMs],
      ['cut', 396, settledMs],
      ['heal', 360, 1_000],
      ['add', 57, 4_000],
      ['cut', 448, 12_000],
    ],
  },
  // A copy that may resume does not wait for holders that have just appeared.
  {
    copies: 5,
    spare: 1,
    copyMs: 50,
    lagsMs: [1],
    steps: [
      ['power loss', 338, 4_000],
      ['cut', 411, 4_000],
      ['remove', 305, 12_000],
      ['remove', 197, settledMs],
    ],
  },
  // A holder lets its members resume while another holder keeps them from copying.
  {
    copies: 4,
    spare: 0,
    copyMs: 2_500,
    lagsMs: [300, 300, 50],
    steps: [
      ['crash', 274, settledMs],
      ['remove', 407, 1_000],
      ['remove', 277, 12_000],
      ['remove', 407, 0],
      ['start', 503, 1_000],
      ['start', 402, 1_000],
      ['start', 161, 1_000],
    ],
  },
  // Half of a group is enough to copy from.
  {
    copies: 5,
    spare: 1,
    copyMs: 50,
    lagsMs: [1],
    syncMs: 1_000,
    detectionMs: 8_000,
    steps: [
      ['stop that times out', 22, settledMs],
      ['remove', 316, 12_000],
      ['power loss', 257, settledMs],
      ['remove', 217, 4_000],
      ['start', 447, 300],
      ['remove', 447, 12_000],
      ['remove', 282, settledMs],
    ],
  },
  // A server that stops during a cut can break the tie that it leaves behind.
  {
    copies: 4,
    spare: 2,
    copyMs: 50,
    lagsMs: [50, 50, 300],
    steps: [
      ['remove', 389, 12000],
      ['remove', 395, 1200],
      ['remove', 509, 0],
      ['cut', 419, 1200],
      ['add behind the cut', 324, settledMs],
      ['start all', 255, settledMs],
    ],
    syncMs: 1000,
    saveMs: 800,
    startMs: 20000,
  },
  // A copy that has missed a hand-over needs no more answers once it is synced.
  {
    copies: 3,
    spare: 0,
    copyMs: 2500,
    lagsMs: [300, 300],
    steps: [
      ['start', 250, 300],
      ['remove', 231, settledMs],
      ['maintenance', 376, 4000],
      ['start', 468, 12000],
    ],
    startMs: 20000,
  },
  // A server that starts during the creation does not end it.
  {
    copies: 3,
    spare: 1,
    copyMs: 50,
    lagsMs: [50, 300],
    steps: [
      ['heal', 7, 300],
      ['add behind the cut', 175, 300],
    ],
    opensMs: [5000, 5000, 10, 5000, 10],
    startMs: 300,
  },
  // A first copy that waits for founders does not resume and withdraw without end.
  {
    copies: 3,
    spare: 1,
    copyMs: 2500,
    lagsMs: [50],
    steps: [
      ['crash', 294, 300],
      ['cut', 3, 12000],
      ['cut', 1, 300],
    ],
    opensMs: [5000, 10],
    startMs: 30,
  },
  // The same holds if it waits for owners.
  {
    copies: 4,
    spare: 0,
    copyMs: 50,
    lagsMs: [50],
    steps: [
      ['cut', 329, 1000],
      ['add', 443, 12000],
      ['cut', 4, 300],
    ],
    opensMs: [10, 5000, 10, 10],
    startMs: 150,
  },
  // A server that has long left does not count as one of the copies that replace a missing disk.
  {
    copies: 5,
    spare: 1,
    copyMs: 2500,
    lagsMs: [300, 1, 50],
    steps: [
      ['cut', 507, 17000],
      ['remove', 463, 17000],
      ['heal', 2, 300],
      ['cut', 239, 12000],
      ['cut', 142, settledMs],
    ],
  },
  // A disk that only breaks a tie does not make a lone heir wait.
  {
    copies: 3,
    spare: 0,
    copyMs: 2500,
    lagsMs: [50, 1, 50],
    detectionMs: 8000,
    steps: [
      ['remove', 479, 1500],
      ['add', 92, 12000],
      ['remove', 397, settledMs],
      ['start', 202, 300],
      ['cut', 317, 12000],
      ['remove', 299, settledMs],
    ],
    saveMs: 800,
    startMs: 20000,
  },
  // First copies that have synced wait for no further owner.
  {
    copies: 3,
    spare: 2,
    copyMs: 50,
    lagsMs: [1],
    steps: [
      ['add', 329, 0],
      ['stop all', 315, 12000],
      ['add behind the cut', 370, 4000],
      ['start all', 68, 0],
      ['power loss', 279, 4000],
      ['cut', 497, 4000],
      ['end maintenance', 488, settledMs],
    ],
    opensMs: [10, 10, 5000],
    startMs: 150,
  },
  // A first owner without a copy may not stop if the first copies need it.
  {
    copies: 4,
    spare: 2,
    copyMs: 2500,
    lagsMs: [300, 50],
    startMs: 30,
    steps: [
      ['planned restart', 292, 300],
      ['remove', 286, 0],
      ['power loss', 161, settledMs],
      ['allowed stop', 146, settledMs],
    ],
  },
  // The creation does not end through a holder that is about to withdraw.
  {
    copies: 3,
    spare: 0,
    copyMs: 2500,
    lagsMs: [300],
    steps: [
      ['crash', 269, 300],
      ['cut', 45, 12000],
    ],
    opensMs: [10, 5000, 5000, 5000],
    startMs: 30,
  },
];
