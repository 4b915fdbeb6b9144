/** Runs each program in this process, or with the argument `simulated` on a simulated server. Prints what they saw. */

import { startCluster } from 'folkmoot/testing';
import * as errors from './errors.mjs';
import * as http from './http.mjs';
import * as names from './names.mjs';
import * as random from './random.mjs';
import * as sockets from './sockets.mjs';
import * as timers from './timers.mjs';

async function simulate(program) {
  const cluster = await startCluster({ nodes: 1 }, () => undefined);
  const seen = await cluster.call('n1', program).catch(({ message }) => message.split('\n')[0]);
  cluster.close();
  return seen;
}

const seen = {};
for (const { programs } of [errors, http, names, random, sockets, timers]) {
  for (const [name, program] of Object.entries(programs)) {
    seen[name] = await (process.argv[2] === 'simulated' ? simulate(program) : program());
  }
}
process.stdout.write(JSON.stringify(seen), () => process.exit());
