/** Starts an agent with the installed command, runs some subcommands against it, and makes it leave. */

import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';

const command = fileURLToPath(new URL('node_modules/.bin/folkmoot', import.meta.url));
const flags = ['-node=packed', '-bind=127.0.0.1:0', '-rpc-addr=127.0.0.1:0', '-registry'];
const agent = spawn(command, ['agent', ...flags], { stdio: ['ignore', 'pipe', 'inherit'] });
const ended = once(agent, 'close');
try {
  const at = await rpcAddress();
  const ask = (...args) =>
    execFileSync(command, [...args, `-rpc-addr=${at}`], { encoding: 'utf8' });
  must(/^packed .* alive/.test(ask('members')), 'no member');
  ask('register', '-service=web', '-port=80');
  must(ask('resolve', 'web').endsWith(':80\n'), 'no service');
  must(ask('leave') === 'Graceful leave complete\n', 'no leave');
  const [exitCode] = await ended;
  must(exitCode === 0, `the agent ended with exit code ${exitCode}`);
  console.log('whole');
} finally {
  agent.kill('SIGKILL');
}

/** Reads the RPC address from the agent's output. */
async function rpcAddress() {
  let said = '';
  for await (const chunk of agent.stdout.iterator({ destroyOnReturn: false })) {
    said += chunk;
    const address = /RPC addr: '(?<address>[^']+)'/.exec(said)?.groups.address;
    if (address !== undefined) {
      agent.stdout.resume();
      return address;
    }
  }
  throw new Error(`the agent ended: ${said}`);
}

function must(condition, otherwise) {
  if (!condition) throw new Error(otherwise);
}
