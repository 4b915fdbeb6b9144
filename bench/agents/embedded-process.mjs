/** A program that embeds a node. It prints how long that took as one line of JSON, and runs until it is killed. */

const [options = '{}'] = process.argv.slice(2);
const { name, profile, join = [], isBare = false } = JSON.parse(options);

if (isBare) {
  // The baseline: an idle Node.js process.
  setInterval(() => undefined, 60_000);
  console.log('{}');
} else {
  const { createNode } = await import('folkmoot');
  const startedAtMs = performance.now();
  const node = await createNode({ name, profile, bind: '127.0.0.1:0' });
  const createMs = performance.now() - startedAtMs;
  if (join.length > 0) await node.join(join);
  const joinMs = performance.now() - startedAtMs;
  console.log(JSON.stringify({ createMs, joinMs, address: `127.0.0.1:${node.bound.port}` }));
}
