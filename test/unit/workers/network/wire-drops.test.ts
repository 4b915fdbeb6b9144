import { describe, expect, it } from 'vitest';

import type { Note } from '../../../../src/core/output.ts';
import { WireDrops } from '../../../../src/workers/network/wire-drops.ts';

describe('input that is dropped', () => {
  it('is counted, and a wrong key or label is logged once a minute with the number of repeats', () => {
    const notes: Note[] = [];
    let now = 0;
    const drops = new WireDrops({ note: (note) => notes.push(note), now: () => now });
    const from = { ip: '10.0.0.9', port: 7946 };
    for (let packet = 0; packet < 5; packet += 1) drops.count('undecryptable', from);
    drops.count('malformed', from);
    now = 60_000;
    drops.count('undecryptable');
    expect(drops.counts).toEqual({ undecryptable: 6, malformed: 1 });
    expect(notes.map(({ level, fields }) => [level, fields])).toEqual([
      ['warn', { from: '10.0.0.9:7946' }],
      ['warn', { unsaid: 4 }],
    ]);
  });
});
