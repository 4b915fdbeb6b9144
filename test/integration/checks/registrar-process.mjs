/** A process whose checks all hang: nothing but them is there to keep it alive. Ends with what it saw. */

import { existsSync } from 'node:fs';
import { createServer } from 'node:net';
import { MainBeat } from '../../../build/checks/main-beat.js';
import { Registrar } from '../../../build/checks/registrar.js';

const [how, pidFile] = process.argv.slice(2);

const registrar = new Registrar({
  put: () =>
    Promise.resolve({ ok: true, value: { kind: 'put-services', version: 1, complete: true } }),
  runCheck: () => undefined,
  expired: () => undefined,
  note: () => undefined,
  now: () => performance.timeOrigin + performance.now(),
});

// Takes connections, and says nothing.
let connections = 0;
const server = createServer((socket) => {
  socket.unref();
  connections += 1;
  if (connections === 3) connected();
});
const { promise: allConnected, resolve: connected } = Promise.withResolvers();

server.listen(0, '127.0.0.1', async () => {
  const { port } = server.address();
  const timing = {
    intervalMs: 60_000,
    timeoutMs: 60_000,
    jitter: 0,
    rise: 1,
    fall: 1,
    initialStatus: 'critical',
    deregisterCriticalAfterMs: 60_000,
  };
  const host = '127.0.0.1';
  const beat = new MainBeat();
  const watch = { kind: 'watch-main', beat: beat.buffer, beatIntervalMs: beat.intervalMs };
  await registrar.request(watch);
  const record = { service: 'api', id: 'api', address: '', port, tags: [], meta: new Map() };
  const script = `echo $$ > ${pidFile}.new; mv ${pidFile}.new ${pidFile}; exec sleep 1000`;
  const url = `http://${host}:${port}/`;
  const checks = [
    { kind: 'http', url, method: 'GET', headers: {}, statuses: [] },
    { kind: 'tcp', host, port, tls: {} },
    { kind: 'grpc', host, port, service: '' },
    { kind: 'script', command: ['sh', '-c', script] },
    { kind: 'ttl', ttlMs: 60_000 },
    { kind: 'function' },
    { kind: 'event-loop', warningMs: 500, criticalMs: 2000 },
  ].map((probe) => ({ ...timing, name: probe.kind, probe }));
  await registrar.request({
    kind: 'register',
    registration: { record: { ...record, weight: 1, zone: '', mode: 'serving' }, checks },
  });
  await allConnected;
  while (!existsSync(pidFile)) await new Promise((resolve) => setImmediate(resolve));
  server.unref();
  if (how === 'close') {
    // Whoever closes it waits for it; it does not hold the process by itself.
    const waiting = setInterval(() => undefined, 1000);
    await registrar.close();
    clearInterval(waiting);
    console.log('closed');
  } else console.log('all are under way');
});
