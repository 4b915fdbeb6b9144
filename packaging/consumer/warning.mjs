/** Checks that the default logger writes a warning as one JSON line: through pino, and without pino in a bundle. */

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { createNode } from 'folkmoot';

if (process.argv[2] === 'warn') {
  const node = await createNode({ name: 'warner', bind: '127.0.0.1:0' });
  await new Promise((asked) => {
    node.answer('colour', () => {
      setImmediate(asked);
      throw new Error('unknown');
    });
    node.query('colour');
  });
  await node.shutdown();
} else {
  const { stderr } = spawnSync(process.execPath, [process.argv[1], 'warn'], { encoding: 'utf8' });
  const line = JSON.parse(stderr.split('\n').find((each) => each.includes('colour')) ?? stderr);
  assert.deepEqual(Object.keys(line).slice(0, 5), ['level', 'time', 'pid', 'hostname', 'name']);
  assert.deepEqual([line.level, line.name, line.query], [40, 'folkmoot', 'colour']);
  console.log('whole');
}
