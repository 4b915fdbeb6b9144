/**
 * Starts one node with a worker thread and one without. They find each other and a service, answer a query with a tag
 * filter, and leave. The process must then exit by itself, however it was installed or bundled.
 */

import { createNode, formatAddress } from 'folkmoot';
import { createRegistry } from 'folkmoot/registry';

async function run() {
  const tags = { role: 'web' };
  const [one, two] = await Promise.all(
    ['worker', 'inline'].map((runtime) =>
      createNode({ name: runtime, bind: '127.0.0.1:0', profile: 'local', tags, runtime }),
    ),
  );
  const [here, there] = [await createRegistry(one), await createRegistry(two)];
  await two.join([formatAddress(one.address)]);
  await here.register({ service: 'web', port: 80, checks: [{ eventLoop: true }] });
  await there.waitFor('web');
  for (const node of [one, two]) {
    const answers = node.query('who', new Uint8Array(), {
      tags: { role: '^w.b$' },
      requestAck: true,
    });
    const names = [];
    for await (const name of answers.acks) if (names.push(name) === 2) break;
    if (names.length < 2) throw new Error(`a query came to ${names.join() || 'nobody'} only`);
  }
  await Promise.all([one, two].map((node) => node[Symbol.asyncDispose]()));
  console.log('whole');
}

run().catch((error) => {
  console.error(error);
  process.exit(1);
});
