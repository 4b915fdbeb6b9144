// A log on disk, divided by key into 64 partitions. Three servers hold each partition. Start at least three:
//   export SEEDS='127.0.0.1:7001;127.0.0.1:7002;127.0.0.1:7003'
//   NAME=a BIND=127.0.0.1:7001 PORT=8001 node partitioned-log.mjs
//   NAME=b BIND=127.0.0.1:7002 PORT=8002 node partitioned-log.mjs
//   NAME=c BIND=127.0.0.1:7003 PORT=8003 node partitioned-log.mjs
//   curl -d hello '127.0.0.1:8001/records?key=k'; curl '127.0.0.1:8002/records?key=k'
// A server keeps its files in the folder DATA, by default data/<NAME>. RPC=127.0.0.1:7373 opens a port for the command line.
// With RESTART_MS=60000, a server that stops keeps its files, and the others wait so long for its return.
// Packages: folkmoot
import { hostname } from 'node:os';
import { join } from 'node:path';
import { createNode, stopOnSignals } from 'folkmoot';
import { createRegistry } from 'folkmoot/registry';
import { serveRpc } from 'folkmoot/rpc';
import { startLog } from './partitioned-log/server.mjs';
import { Store } from './partitioned-log/store.mjs';

const { NAME: name = hostname(), DATA = join('data', name), PORT = 8080 } = process.env;

async function joinCluster() {
  const { BIND: bind, SEEDS, RPC } = process.env;
  // Older manifests set FOLKMOOT_KEY.
  const encryptKey = process.env.FOLKMOOT_ENCRYPT_KEY ?? process.env.FOLKMOOT_KEY;
  const seeds = SEEDS?.split(';') ?? [];
  const node = await createNode({ name, bind, seeds, label: 'log', encryptKey });
  // A node that has failed never comes back, so let the supervisor restart the process.
  void node.closed.then(({ kind }) => kind === 'failed' && process.exit(1));
  if (RPC) await serveRpc(node, { listen: RPC });
  // Lets `folkmoot partitions` act on this server through any member.
  return createRegistry(node, { allowRemoteAdmin: true });
}

// On etcd instead: await (await import('folkmoot/etcd')).connectEtcd({ name, url: 'http://etcd:2379' })
const registry = await joinCluster();
stopOnSignals(registry);
await startLog(registry, PORT, new Store(DATA), { restartMs: Number(process.env.RESTART_MS ?? 0) });
