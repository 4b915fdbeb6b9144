/** Each of these stories has a stale read if one rule of the partitions is taken out. */

import { settledMs } from './quorum-story.ts';
import type { QuorumStory } from './quorum-story.ts';

export const safetyStories: readonly QuorumStory[] = [
  // A half-copied file does not count.
  {
    copies: 5,
    spare: 2,
    copyMs: 50,
    lagsMs: [300, 50, 1],
    steps: [
      ['cut', 4, 4_000],
      ['start', 2, settledMs],
      ['power loss', 4, 1_000],
      ['remove', 4, 1_000],
      ['crash', 1, settledMs],
      ['crash', 3, 12_000],
    ],
  },
  // A holder goes on only with most of its group.
  {
    copies: 3,
    spare: 2,
    copyMs: 50,
    lagsMs: [1, 1],
    steps: [
      ['add', 115, 12_000],
      ['crash', 3, 300],
      ['add', 161, 300],
      ['add', 85, 300],
      ['cut', 210, settledMs],
    ],
  },
  // A copy resumes only with most of its group.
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
      ['start under a new name', 317, settledMs],
      ['start under a new name', 84, 4_000],
    ],
  },
  // A member counts for that only if it remembers the copy too.
  {
    copies: 3,
    spare: 1,
    copyMs: 50,
    lagsMs: [300, 300],
    steps: [
      ['crash', 171, settledMs],
      ['cut', 131, 4_000],
      ['start', 451, settledMs],
    ],
  },
  // No new copy is made from a minority.
  {
    copies: 5,
    spare: 1,
    copyMs: 2_500,
    lagsMs: [1, 300, 300],
    steps: [
      ['cut', 285, settledMs],
      ['planned restart', 477, 12_000],
      ['add', 17, 4_000],
      ['cut', 361, 4_000],
    ],
  },
  // A quorum also counts the members that are away.
  {
    copies: 5,
    spare: 0,
    copyMs: 2_500,
    lagsMs: [300],
    steps: [
      ['add', 373, 0],
      ['remove', 74, settledMs],
      ['cut', 50, 4_000],
      ['cut', 221, 4_000],
    ],
  },
  // The heirs of a leaver keep no absent member in its place.
  {
    copies: 3,
    spare: 1,
    copyMs: 2_500,
    lagsMs: [300, 1, 1],
    steps: [
      ['planned restart', 232, 300],
      ['allowed stop', 480, 0],
      ['remove', 460, 0],
      ['add', 108, 4_000],
      ['cut', 437, 12_000],
      ['start all', 333, settledMs],
    ],
  },
  // A replaced copy that returns as a holder joins the group only after a sync.
  {
    copies: 3,
    spare: 4,
    copyMs: 50,
    lagsMs: [50, 300, 300],
    steps: [
      ['cut', 81, 12000],
      ['cut', 245, settledMs],
      ['cut', 296, settledMs],
      ['cut', 297, 4000],
    ],
  },
  // Two lone holders of different groups are no quorum.
  {
    omitsAsked: true,
    copies: 3,
    spare: 2,
    copyMs: 50,
    lagsMs: [300],
    steps: [
      ['cut', 337, 17000],
      ['cut', 7, 300],
      ['cut', 72, 4000],
      ['cut', 214, 17000],
      ['cut', 117, settledMs],
      ['cut', 153, 12000],
    ],
  },
  // A leaver that has not synced stays in the group.
  {
    copies: 5,
    spare: 1,
    copyMs: 50,
    lagsMs: [1],
    detectionMs: 8_000,
    steps: [
      ['power loss', 338, 4_000],
      ['cut', 411, 4_000],
      ['remove', 305, 12_000],
      ['remove', 197, settledMs],
      ['start under a new name', 317, settledMs],
      ['start under a new name', 84, 4_000],
    ],
  },
  // No new copy is made from a holder that lacks most of its group.
  {
    copies: 5,
    spare: 4,
    copyMs: 50,
    lagsMs: [1, 300],
    detectionMs: 8_000,
    steps: [
      ['cut', 83, settledMs],
      ['cut', 46, 8_000],
    ],
  },
  // A copy does not resume on the old record of a server that has just returned.
  {
    omitsAsked: true,
    copies: 3,
    spare: 3,
    copyMs: 50,
    lagsMs: [300, 50],
    steps: [
      ['cut', 240, 4000],
      ['cut', 287, 300],
      ['cut', 120, settledMs],
      ['cut', 430, 4000],
    ],
  },
  // No new copy is made from a holder that is back from a cut, and has yet to notice the next one.
  {
    copies: 3,
    spare: 3,
    copyMs: 50,
    lagsMs: [50],
    steps: [
      ['cut', 501, 12_000],
      ['cut', 436, 4_000],
      ['cut', 277, 300],
      ['cut', 458, 17_000],
      ['cut', 491, settledMs],
    ],
  },
  // A copy that is outnumbered does not return at once through a holder that has counted on it.
  {
    copies: 5,
    spare: 2,
    copyMs: 50,
    lagsMs: [50],
    detectionMs: 8_000,
    steps: [
      ['cut', 106, 4_000],
      ['remove', 157, 17_000],
      ['cut', 488, 12_000],
    ],
  },
  // No new copy is made if all the sources are back from a cut.
  {
    copies: 3,
    spare: 4,
    copyMs: 50,
    lagsMs: [1],
    steps: [
      ['cut', 488, settledMs],
      ['cut', 68, 4_000],
      ['cut', 86, 12_000],
    ],
  },
  // The note forgets a released copy, so the next copy of that partition does not count before it is whole.
  {
    copies: 4,
    spare: 1,
    copyMs: 50,
    lagsMs: [50],
    detectionMs: 8_000,
    steps: [
      ['add', 443, 4_000],
      ['allowed stop', 358, 12_000],
    ],
  },
  // A replaced member stays in the group until the holders have synced.
  {
    copies: 3,
    spare: 1,
    copyMs: 50,
    lagsMs: [50, 50, 1],
    syncMs: 2_500,
    saveMs: 800,
    steps: [
      ['remove', 135, 4_000],
      ['add', 310, 300],
      ['start', 48, 4_000],
      ['cut', 466, 12_000],
    ],
  },
  // A server whose stop times out stays in the group.
  {
    copies: 3,
    spare: 0,
    copyMs: 50,
    lagsMs: [50],
    steps: [
      ['stop that times out', 0, 0],
      ['stop that times out', 1, 4_000],
      ['add', 0, 4_000],
      ['add', 0, 12_000],
      ['power loss of all', 0, 1_000],
      ['start', 0, 0],
      ['start', 0, 12_000],
    ],
  },
  // A new server does not copy at once from one of two holders that are enough only together.
  {
    copies: 4,
    spare: 0,
    copyMs: 50,
    lagsMs: [300, 50, 1],
    syncMs: 1_000,
    steps: [
      ['remove', 450, 300],
      ['start', 482, 12_000],
      ['cut', 57, 300],
      ['cut', 227, 1_000],
      ['start', 175, 1_000],
      ['stop all', 158, 300],
      ['add', 351, 300],
    ],
  },
  // A new holder joins the group even if it is in maintenance.
  {
    copies: 3,
    spare: 0,
    copyMs: 50,
    lagsMs: [50],
    steps: [
      ['add', 250, settledMs],
      ['add', 261, settledMs],
      ['maintenance', 320, 1_000],
      ['remove', 254, 1_000],
      ['cut', 252, 1_000],
      ['add', 197, 1_000],
    ],
  },
  // Copies that have missed a hand-over in maintenance are no quorum until they are synced.
  {
    copies: 4,
    spare: 1,
    copyMs: 2_500,
    lagsMs: [1],
    syncMs: 1_000,
    detectionMs: 8_000,
    steps: [
      ['maintenance', 431, 12_000],
      ['maintenance', 128, 4_000],
      ['remove', 319, 300],
      ['remove', 465, 12_000],
    ],
  },
  // They do not count as synced before the others have noticed their return.
  {
    copies: 3,
    spare: 1,
    copyMs: 50,
    lagsMs: [50],
    syncMs: 1_000,
    detectionMs: 8_000,
    steps: [
      ['maintenance', 146, 4_000],
      ['maintenance', 435, settledMs],
      ['remove', 60, 12_000],
    ],
  },
  // Holders in maintenance do not become a majority when the others leave.
  {
    copies: 5,
    spare: 0,
    copyMs: 50,
    lagsMs: [50],
    steps: [
      ['maintenance', 3, 0],
      ['maintenance', 4, 4_000],
      ['remove', 0, 12_000],
      ['remove', 0, 12_000],
      ['crash', 0, 4_000],
      ['end maintenance', 0, 12_000],
    ],
  },
  // Half of a group that has just grown is not enough to copy from, while another member has yet to sync.
  {
    copies: 3,
    spare: 0,
    copyMs: 2_500,
    lagsMs: [1, 300],
    syncMs: 1_000,
    steps: [
      ['stop that times out', 65, 12_000],
      ['add', 0, settledMs],
      ['allowed stop', 227, settledMs],
      ['start', 464, 4_300],
      ['stop all', 0, 2_300],
      ['start all', 0, 300],
      ['add', 0, 0],
      ['power loss', 346, 12_000],
    ],
  },
  // Two new members and an old one that was down are no majority.
  {
    copies: 3,
    spare: 2,
    copyMs: 2_500,
    lagsMs: [1],
    syncMs: 1_000,
    steps: [
      ['stop that times out', 110, 12_000],
      ['add', 0, 0],
      ['crash', 506, 0],
      ['add', 0, 2_700],
      ['power loss of all', 0, 1_000],
      ['start all', 0, 300],
      ['crash', 4, 12_000],
    ],
  },
  // They also do not replace the members that are slow to open their files.
  {
    copies: 3,
    spare: 0,
    copyMs: 2_500,
    opensMs: [10, 5_000, 5_000, 10, 10],
    lagsMs: [50, 1],
    syncMs: 1_000,
    steps: [
      ['heal', 0, 12_000],
      ['add', 0, 0],
      ['crash', 344, 0],
      ['add', 0, 2_700],
      ['power loss of all', 0, 1_000],
      ['start all', 0, 12_000],
    ],
  },
  // Two new members and a holder that has missed a write are no quorum.
  {
    copies: 3,
    spare: 2,
    copyMs: 2_500,
    lagsMs: [50],
    syncMs: 1_000,
    detectionMs: 8_000,
    steps: [
      ['add', 0, 0],
      ['add', 0, 300],
      ['cut', 244, 500],
      ['heal', 0, 1_000],
      ['power loss', 70, 0],
      ['crash', 261, 4_000],
    ],
  },
];
