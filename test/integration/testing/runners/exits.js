/** What every runner must do when a simulated server calls `process.exit`. */

import assert from 'node:assert/strict';
import { exit } from 'node:process';
import { PassThrough } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { stopOnSignals } from 'folkmoot';
import { startCluster } from 'folkmoot/testing';

export function defineExitChecks(test) {
  test('the exit code 0 ends only its server, which can restart', async () => {
    const seen = [];
    const cluster = await startCluster({ nodes: 2 }, (node) => {
      void node.closed.then(() => {
        process.exit(0);
        seen.push('the next line');
      });
    });
    await cluster.stop('n2');
    assert.deepEqual([[...cluster.apps.keys()], seen], [['n1'], []]);
    cluster.restart('n2');
    await cluster.settle();
    assert.equal(cluster.apps.size, 2);
  });

  test('the exit that a module has imported by name ends only its server', async () => {
    const cluster = await startCluster({ nodes: 2 }, ({ name }) => name === 'n2' && exit(0));
    assert.deepEqual([...cluster.apps.keys()], ['n1']);
  });

  test("a stop calls the server's own listener for SIGTERM, which ends only that server", async () => {
    const seen = [];
    const cluster = await startCluster({ nodes: 4 }, (node) => {
      const note = () => seen.push(node.name);
      if (['n1', 'n2'].includes(node.name)) stopOnSignals(node, { cleanUp: note });
      else process.once('SIGTERM', (signal) => note() && process.kill(process.pid, signal));
    });
    await cluster.stop('n2');
    await cluster.stop('n3');
    assert.deepEqual(seen, ['n2', 'n3']);
    assert.deepEqual([...cluster.apps.keys()], ['n1', 'n4']);
  });

  test('another exit code fails the run', async () => {
    const start = startCluster({ nodes: 1 }, () => process.exit(3));
    await assert.rejects(start, /the code of n1 threw: it called process.exit\(3\)/);
  });

  test('a server that exits long after the last wait ends only itself', async () => {
    let open;
    const gate = new Promise((resolve) => (open = resolve));
    const cluster = await startCluster({ nodes: 2 }, (node) => {
      if (node.name === 'n2') void gate.then(() => process.exit(0));
    });
    // By then, the simulator has given all globals back.
    await sleep(100);
    open();
    await sleep(1);
    assert.deepEqual([...cluster.apps.keys()], ['n1']);
  });

  test('many errors of streams in one step fail the run', async () => {
    const destroy = () => new PassThrough().destroy(new Error('nobody catches'));
    const cluster = await startCluster({ nodes: 1 }, () => {
      setTimeout(() => Array.from({ length: 8 }, destroy), 2_000);
    });
    await assert.rejects(cluster.run(5_000), /the code of n1 threw: .*nobody catches/);
  });
}
