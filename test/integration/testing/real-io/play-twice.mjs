// Plays drawn schedules twice each, and demands the same history. The arguments are a seed and the number of schedules.
import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { schedules } from 'folkmoot/testing/fast-check';

const [seed, numRuns] = process.argv.slice(2).map(Number);

/** `play` checks one schedule, and returns what the servers have seen. */
export async function playTwice(constraints, play) {
  process.on('warning', (warning) => assert.fail(warning));
  let entries = 0;
  for (const schedule of await fc.sample(schedules(constraints), { seed, numRuns })) {
    const history = await play(schedule);
    assert.deepEqual(await play(schedule), history, `The runs differ: ${schedule.toString()}`);
    entries += history.length;
    // Node.js 26 throws if it collects a file that is still open.
    globalThis.gc();
  }
  console.log(`${numRuns} schedules gave the same history twice, with ${entries} entries`);
}
