/**
 * `npm start`: installs and builds what is missing or stale, and starts a node. Flags after `--` are
 * the command's: `npm start -- --join 127.0.0.1:7946`.
 */

import { isLocked, lock } from './clone-lock.mjs';
import { ensureBuilt, ensurePackages, isPrepared } from './packages.mjs';

try {
  if (isLocked() || !isPrepared()) prepare();
} catch (error) {
  console.error(error.message);
  process.exit(1);
}

// The command runs in this process, not in a child, so that it receives signals directly.
process.argv.splice(2, 0, 'start');
await import('../dist/agent/main.js');

/** Keeps the lock until the node's port is open, because a start that waits for the lock may want to join this node. */
function prepare() {
  const unlock = lock();
  // The command begins to listen for signals as soon as its node is up.
  process.once('exit', unlock).on('newListener', (event) => {
    if (event === 'SIGTERM') unlock();
  });
  ensurePackages();
  ensureBuilt();
}
