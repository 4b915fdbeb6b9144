// Runs a custom health check in your own XState actor system. The check watches the free disk space.
//
//   node check-machine.mts
// Packages: folkmoot, xstate
import { statfs } from 'node:fs/promises';
import { checkMachine, statusOfCheck } from 'folkmoot/machines';
import type { CheckOutcome } from 'folkmoot/machines';
import { createActor, fromPromise } from 'xstate';

async function freeSpace(): Promise<CheckOutcome> {
  const { bavail, blocks } = await statfs('.');
  const output = `${Math.round((100 * bavail) / blocks)} % free`;
  return { status: bavail > 0 ? 'passing' : 'critical', output };
}

const disk = createActor(checkMachine.provide({ actors: { run: fromPromise(freeSpace) } }), {
  input: { intervalMs: 1000 },
});
disk.on('verdict', ({ status, output }) => {
  console.log(`the disk is ${status}: ${output}`);
  disk.stop();
});
disk.start();
console.log(`so far it is ${statusOfCheck(disk.getSnapshot())}`);
