/** The output of an agent on a pipe, where the lines of one tick are written together. */
// @module-tag long

import { spawnSync } from 'node:child_process';

import { expect, it } from 'vitest';

const module = new URL('../../../build/agent/service-output.js', import.meta.url).href;

/** Runs `body` with the functions `out` and `err`, which both write to one pipe. */
function outputOf(body: string): string {
  const program = `
    const output = new (await import('${module}')).ServiceOutput();
    const [out, err] = [output.to(process.stdout), output.to(process.stderr)];
    ${body}`;
  const args = [process.execPath, '--input-type=module', '--eval', program];
  return spawnSync('sh', ['-c', '"$@" 2>&1', 'sh', ...args], { encoding: 'utf8' }).stdout;
}

it('an agent’s output on a pipe keeps the order of lines across both streams and several batches', () => {
  const body = `for (let n = 0; n < 5_000; n += 1) (n % 4_000 === 7 ? err : out)(n + '\\n');`;
  expect(outputOf(body)).toBe(Array.from({ length: 5_000 }, (_, n) => `${n}\n`).join(''));
});

it.each(['process.exit(1)', `throw new Error('crash')`])(
  'an agent’s output on a pipe writes the lines of the last tick before `%s`',
  (end) => {
    expect(outputOf(`setImmediate(() => { out('one\\n'); out('two\\n'); ${end}; });`)).toMatch(
      /^one\ntwo\n/,
    );
  },
);
