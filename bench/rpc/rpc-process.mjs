/** Asks one agent as fast as it answers, in a process without other work; says in JSON how fast that was. */

const [load = '{}'] = process.argv.slice(2);
const { measureRpc } = await import('./rpc-load.ts');
console.log(JSON.stringify(await measureRpc(JSON.parse(load))));
