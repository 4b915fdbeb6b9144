/** A process that offers one service until it is killed. Its argument says on which registry. */

const { module, open, options, member, join = [], service } = JSON.parse(process.argv[2]);

const { [open]: connect } = await import(module);
let registry;
if (open === 'createRegistry') {
  const { createNode } = await import('folkmoot');
  const node = await createNode({ logger: false, ...options });
  registry = await connect(node);
  await node.join(join);
} else if (member !== undefined) {
  const { createNode } = await import('folkmoot');
  const node = await createNode({ logger: false, ...member });
  await node.join(join);
  registry = await connect({ logger: false, ...options, node });
} else {
  registry = await connect({ logger: false, ...options });
}
await registry.register(service);
console.log('registered');
