/**
 * Attacks the gossip port with decompression bombs, deep nesting, absurd counts and times, replayed and damaged
 * ciphertexts, slow and endless streams, silent connections, and a packet flood. The members must stay alive, keep
 * their memory bounded, and count every refusal. It runs in its own network namespace.
 */

import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { isRoot } from '../scripts/run.mjs';

const arena = fileURLToPath(new URL('./support/hostile-arena.mjs', import.meta.url));
const memoryMbMax = 700;
const outputBytesMax = 16 * 1024 * 1024;

export default {
  about: 'bombs, floods, half-open connections and damaged ciphertexts: who stays alive?',
  options: {
    packets: 1_000,
    streams: 50,
    endless: 8,
    drips: 200,
    connections: 10_000,
    rate: 50_000,
    seconds: 20,
  },
  async run(size) {
    const results = await runArena(size);
    const bad = results.filter(
      ({ missing, isWhole, failed, restarts, peakMb }) =>
        missing.length > 0 || !isWhole || failed > 0 || restarts > 0 || peakMb > memoryMbMax,
    );
    return {
      ok: bad.length === 0,
      ran: results.length,
      lines: [
        '| attack | sent | counted | members failed | memory at most | ms |',
        '| --- | --- | --- | --- | --- | --- |',
        ...results.map(row),
        ...bad.map(({ what, missing, isWhole }) => `BAD ${what}: ${missing} ${isWhole}`),
      ],
    };
  },
};

/** Returns the result of each attack. Rejects if network namespaces are unavailable, or if the arena fails. */
async function runArena(size) {
  if (!isRoot) throw new Error('It needs root, unshare and ip.');
  // Raise the limit of open files, because each connection takes a descriptor at both ends.
  const node = `ulimit -n $(ulimit -Hn); exec "${process.execPath}" "${arena}" '${JSON.stringify(size)}'`;
  const { stdout } = await promisify(execFile)(
    'unshare',
    ['--net', 'sh', '-c', `ip link set lo up && { ${node}; }`],
    { maxBuffer: outputBytesMax },
  );
  return JSON.parse(stdout.trim().split('\n').at(-1));
}

function row({ what, sent, rises, failed, peakMb, ms }) {
  const counted = Object.entries(rises).map(([name, count]) => `${name} ${count}`);
  return `| ${what} | ${sentText(sent)} | ${counted.join(', ')} | ${failed} | ${peakMb} MiB | ${ms} |`;
}

function sentText(sent) {
  if (typeof sent === 'number') return String(sent);
  return Object.entries(sent)
    .map(([name, value]) => `${Math.round(value)} ${name}`)
    .join(', ');
}
