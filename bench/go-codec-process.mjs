/** Builds `go-codec.go` and runs it, with what it needs installed by apt: Go, and the codec of Debian's Serf. */

import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { capture, root, show } from '../scripts/run.mjs';
import { ensureSystemPackages } from '../scripts/system-packages.mjs';

/** Where Debian's packages of Go put their sources. */
const goPath = '/usr/share/gocode';
const needed = [
  { program: 'go', packageName: 'golang-go' },
  {
    file: join(goPath, 'src', 'github.com', 'hashicorp', 'go-msgpack', 'codec'),
    packageName: 'golang-github-hashicorp-go-msgpack-dev',
  },
];

const folder = join(root, '.cache', 'bench');
const program = join(folder, 'go-codec');
const source = join('bench', 'go-codec.go');

mkdirSync(folder, { recursive: true });
const failure = ensureSystemPackages(needed) ?? compile();
if (failure === undefined) process.exitCode = show(program, []) ? 0 : 1;
else {
  console.error(`Go's codec cannot be measured: ${failure}`);
  process.exitCode = 1;
}

/** Why it does not compile, or `undefined`. */
function compile() {
  const env = {
    ...process.env,
    GOPATH: goPath,
    GO111MODULE: 'off',
    GOCACHE: join(folder, 'go-cache'),
  };
  const result = capture('go', ['build', '-o', program, source], { env });
  return result.ok ? undefined : result.text;
}
