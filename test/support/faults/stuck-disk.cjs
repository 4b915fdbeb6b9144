/**
 * Preload this file with `--require`. While the file that STUCK_DISK names exists, no `fsync` returns, whether it is
 * synchronous or not. A call that has to wait creates the file `$STUCK_DISK.waits`.
 */

const fs = require('node:fs');
const { setTimeout: pause } = require('node:timers/promises');

const gate = process.env.STUCK_DISK;
const { fsyncSync } = fs;
const { open } = fs.promises;

function isStuck() {
  if (!fs.existsSync(gate)) return false;
  fs.writeFileSync(`${gate}.waits`, '');
  return true;
}

fs.fsyncSync = (descriptor) => {
  while (isStuck()) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20);
  fsyncSync(descriptor);
};

fs.promises.open = async (...args) => {
  const file = await open(...args);
  const sync = file.sync.bind(file);
  file.sync = async () => {
    while (isStuck()) await pause(20);
    await sync();
  };
  return file;
};

require('node:module').syncBuiltinESMExports();
