/** Asks a server as fast as it answers, in a process without other work; prints how fast that was. */

const [load = '{}'] = process.argv.slice(2);
const { measureLoad } = await import('./load.ts');
console.log(JSON.stringify(await measureLoad(JSON.parse(load))));
