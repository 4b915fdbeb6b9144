// A log in memory that every server has whole. Servers may come and go, as long as one stays.
//   export SEEDS='127.0.0.1:7001;127.0.0.1:7002'
//   NAME=a BIND=127.0.0.1:7001 PORT=8001 node replicated-log.mjs
//   NAME=b BIND=127.0.0.1:7002 PORT=8002 node replicated-log.mjs
//   curl -d hello 127.0.0.1:8001/records; curl -i 127.0.0.1:8002/records
// To read on, send the answer's header Cursor as ?from=.
// Packages: folkmoot
import { createServer } from 'node:http';
import { createNode, stopOnSignals } from 'folkmoot';
import { createRegistry } from 'folkmoot/registry';
import { handlerOf } from './replicated-log/http.mjs';
import { Replication } from './replicated-log/replication.mjs';
import { Store } from './replicated-log/store.mjs';

const { NAME: name, BIND: bind, SEEDS, PORT = 8080 } = process.env;
// Older manifests set FOLKMOOT_KEY.
const encryptKey = process.env.FOLKMOOT_ENCRYPT_KEY ?? process.env.FOLKMOOT_KEY;
const keys = [process.env.FOLKMOOT_SPARE_KEY].filter(Boolean);
const options = { name, bind, seeds: SEEDS?.split(';') ?? [], label: 'log', encryptKey, keys };

async function joinCluster() {
  const node = await createNode(options);
  // A node that has failed never comes back, so let the supervisor restart the process.
  void node.closed.then(({ kind }) => kind === 'failed' && process.exit(1));
  // Lets `folkmoot maint` act on this server through any member.
  return createRegistry(node, { allowRemoteAdmin: true });
}

// On etcd instead: await (await import('folkmoot/etcd')).connectEtcd({ url: 'http://etcd:2379' })
const registry = await joinCluster();
stopOnSignals(registry);

const store = new Store();
const replication = new Replication(store);

// Only healthy peers count: a peer that drains is no place for a copy.
registry.follow('log', (peer, signal) => replication.addPeer(peer, signal), { healthy: true });

const server = createServer(handlerOf({ registry, store, replication }));
await registry.serve('log', server.listen(PORT), { handOver: () => replication.handOver() });
