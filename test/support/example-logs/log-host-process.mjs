/**
 * Runs the partitioned log that PROGRAM names, in a network namespace. The Unix socket SOCKET leads to its HTTP port, so
 * a test reaches it on either side of a cut. While the file SLOW_DISK exists, each stored file is slow to open at first.
 */

import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { connect, createServer } from 'node:net';
import { pipeline } from 'node:stream';
import { setTimeout as pause } from 'node:timers/promises';

const { PROGRAM, PORT, SOCKET, SLOW_DISK } = process.env;
/** A server opens about 30 files, four at a time. So it loads for about 4 s. */
const loadingMs = 500;

const { open } = fs.promises;
const loaded = new Set();
fs.promises.open = async (path, flags) => {
  const isLoading = path.endsWith('.log') && !loaded.has(path) && fs.existsSync(path);
  if (isLoading && fs.existsSync(SLOW_DISK)) await pause(loadingMs);
  loaded.add(path);
  return open(path, flags);
};
syncBuiltinESMExports();

// A story goes on when the socket exists. On a busy machine, loading the modules would otherwise use up its next wait.
await Promise.all([import('folkmoot'), import('folkmoot/registry')]);
createServer((client) => pipeline(client, connect(Number(PORT), '127.0.0.1'), client, () => {}))
  .listen(SOCKET)
  .unref();
await import(PROGRAM);
