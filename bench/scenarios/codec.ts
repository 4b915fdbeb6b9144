/** What a message costs to write and to read. */

import { fileURLToPath } from 'node:url';
import { Child } from '../../test/support/child.ts';
import type { CodecTimes } from '../codec-times.ts';
import type { Figure, Samples, Scenario } from '../scenario.ts';

const programs = {
  go: fileURLToPath(new URL('../go-codec-process.mjs', import.meta.url)),
  ours: fileURLToPath(new URL('../codec-process.mjs', import.meta.url)),
};
const onlyCase = { label: 'one message', nodes: 0, profile: 'lan' } as const;
const messages = [
  'ping',
  'ack',
  'suspect',
  'alive',
  'join',
  'user-event',
  'query',
  'query-response',
] as const;

const figures: Record<string, Figure> = {};
for (const name of messages) {
  figures[`${name}, encode`] = { unit: 'µs', better: 'lower' };
  figures[`${name}, decode`] = { unit: 'µs', better: 'lower' };
}

export const codec: Scenario = {
  name: 'codec',
  title: 'Codec: one message',
  about:
    'Each figure is the CPU time to encode or decode one message, including garbage collection. The column "Go agents" shows the figures of the Go library go-msgpack. The benchmark uses the same version of go-msgpack as the Debian package of Serf. The benchmark calls go-msgpack in the same way as HashiCorp memberlist does.',
  kinds: ['go', 'ours'],
  figures,
  cases: [onlyCase],
  quickCases: [onlyCase],
  run: async ({ kind }) => flat(await measured(kind === 'go' ? programs.go : programs.ours)),
};

async function measured(program: string): Promise<Readonly<Record<string, CodecTimes>>> {
  const child = new Child({ command: process.execPath, args: [program] });
  await child.ended;
  const line = child.lines.at(-1) ?? '';
  if (!line.startsWith('{')) throw new Error(`the codec broke off: ${child.text()}`);
  return JSON.parse(line) as Record<string, CodecTimes>;
}

function flat(times: Readonly<Record<string, CodecTimes>>): Samples {
  const entries = Object.entries(times).flatMap(([name, { encode, decode }]) => [
    [`${name}, encode`, encode] as const,
    [`${name}, decode`, decode] as const,
  ]);
  return Object.fromEntries(entries);
}
