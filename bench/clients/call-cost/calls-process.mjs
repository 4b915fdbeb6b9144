/** A process of the benchmark `calls`: `serve PROTOCOL COUNT` or `call PLAN`. It prints its result as JSON. */

const [role, argument, count] = process.argv.slice(2);
if (role === 'serve') {
  const { startServers } = await import('./servers.ts');
  console.log(JSON.stringify(await startServers(argument, Number(count))));
} else {
  const { cpuTimes } = await import('./cpu-times.ts');
  console.log(JSON.stringify(await cpuTimes(JSON.parse(argument))));
  process.exit(0);
}
