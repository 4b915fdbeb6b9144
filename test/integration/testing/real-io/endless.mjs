// A server reads the named pipe in the argument, which has no writer. Prints the error of the run.
import { open, readFile } from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import timers from 'node:timers';

// The simulator stores the real timer when it loads. With this one, its 30 real seconds pass in 0.3.
const { setTimeout } = timers;
timers.setTimeout = (callback, ms, ...args) => setTimeout(callback, ms / 100, ...args);
syncBuiltinESMExports();
const { startCluster } = await import('folkmoot/testing');

const [pipe] = process.argv.slice(2);
try {
  await startCluster({ nodes: 1, waitForIo: true }, () => readFile(pipe));
} catch (error) {
  console.log(error.message);
}
// The process cannot exit while the read waits for a writer.
await (await open(pipe, 'w')).close();
