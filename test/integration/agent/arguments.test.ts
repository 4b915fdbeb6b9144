/** Arguments on the command line may contain bytes that are not text. */
// @module-tag long

import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { expect, it } from 'vitest';

import { hasProc } from '../../support/machine/host.ts';
import { startFolkmootAgent } from '../../support/agents/folkmoot-agent.ts';

const program = fileURLToPath(new URL('../../../dist/agent/main.js', import.meta.url));
const run = promisify(execFile);

// Only `/proc` has the bytes of an argument that is not UTF-8.
it.runIf(hasProc)('a payload that is not text arrives byte for byte', async () => {
  const flags = ['-event-handler=query:bytes=od -An -tx1'];
  await using agent = await startFolkmootAgent({ name: 'a', flags });
  const payload = String.raw`"$(printf 'x\377\342')"`;
  const line = `exec "$0" "$1" query -no-ack -rpc-addr=${agent.rpcAddress} bytes ${payload}`;
  const { stdout } = await run('sh', ['-c', line, process.execPath, program]);
  expect(stdout).toContain("Response from 'a':  78 ff e2 0a\n");
});
