/**
 * The decoders survive the fuzzer's saved inputs, its past findings, and seeded mutations of them. `npm run fuzz`
 * searches further, guided by coverage.
 */
// @module-tag long

import { readFileSync } from 'node:fs';

import { describe, expect, it } from 'vitest';

import { corpusBytesMax, loadCorpus } from '../../fuzz/corpus.ts';
import type { FuzzTarget } from '../../fuzz/fuzz-target.ts';
import { drawOf, mutate } from '../../fuzz/mutations.ts';
import { target as engine } from '../../fuzz/targets/engine.ts';
import { target as expression } from '../../fuzz/targets/expression.ts';
import { target as files } from '../../fuzz/targets/files.ts';
import { target as mdns } from '../../fuzz/targets/mdns.ts';
import { target as meta } from '../../fuzz/targets/meta.ts';
import { target as packet } from '../../fuzz/targets/packet.ts';
import { target as record } from '../../fuzz/targets/record.ts';
import { target as rpcClient } from '../../fuzz/targets/rpc-client.ts';
import { target as rpcServer } from '../../fuzz/targets/rpc-server.ts';
import { target as serf } from '../../fuzz/targets/serf.ts';
import { target as snapshot } from '../../fuzz/targets/snapshot.ts';
import { target as stream } from '../../fuzz/targets/stream.ts';
import { cpuTimeMs } from '../../support/machine/cpu-time.ts';

const folder = new URL('../../fuzz/corpus/', import.meta.url);

/** Longer than this for one input would be a hang; the machine may be busy. */
const inputMsMax = 500;

/** How many mutations each gets: those that cost more get fewer. */
const targets: readonly (readonly [FuzzTarget, number])[] = [
  [packet, 2_000],
  [stream, 1_000],
  [serf, 2_000],
  [meta, 1_000],
  [record, 2_000],
  [files, 2_000],
  [mdns, 2_000],
  [snapshot, 500],
  [expression, 200],
  [rpcServer, 500],
  [rpcClient, 500],
  [engine, 200],
];

interface Found {
  readonly target: string;
  readonly what: string;
  readonly base64: string;
}

const found = readFileSync(new URL('../found.jsonl', folder), 'utf8')
  .split('\n')
  .filter((line) => line !== '')
  .map((line) => JSON.parse(line) as Found);

async function readAll(target: FuzzTarget, inputs: Iterable<Uint8Array>): Promise<number> {
  let slowestMs = 0;
  for (const input of inputs) {
    const startedAt = cpuTimeMs();
    try {
      await target.run(input);
    } catch (error) {
      const text = Buffer.from(input).toString('base64');
      throw new Error(`${target.name}: ${text}`, { cause: error });
    }
    slowestMs = Math.max(slowestMs, cpuTimeMs() - startedAt);
  }
  return slowestMs;
}

function* mutations(target: FuzzTarget, count: number): Generator<Uint8Array> {
  const { dictionary, bytesMax, name } = target;
  const from = [...loadCorpus(folder, name), ...target.seeds()].filter(({ length }) => length > 0);
  const draw = drawOf(20_261);
  const any = (): Uint8Array => from[draw(from.length)] as Uint8Array;
  for (let left = count; left > 0; left -= 1) {
    yield mutate(any(), { draw, dictionary, bytesMax, other: any });
  }
}

describe.each(targets)('the decoders', (target, count) => {
  it(`neither crash nor hang on any input that the fuzzer has saved (${target.name})`, async () => {
    const corpus = loadCorpus(folder, target.name);
    const bytes = corpus.reduce((sum, { length }) => sum + length, 0);
    expect(corpus.length).toBeGreaterThan(0);
    expect(bytes).toBeLessThanOrEqual(corpusBytesMax);
    expect(await readAll(target, corpus)).toBeLessThan(inputMsMax);
  });

  it(`neither crash nor hang on mutations of those inputs (${target.name}, ${count} times)`, async () => {
    expect(await readAll(target, mutations(target, count))).toBeLessThan(inputMsMax);
  });
});

it.each(found)(
  'the decoders handle the inputs that once broke them ($target: $what)',
  async ({ target: name, base64 }) => {
    const [target] = targets.find(([one]) => one.name === name) ?? [];
    if (target === undefined) throw new Error(`there is no target ${name}`);
    const input = Uint8Array.from(Buffer.from(base64, 'base64'));
    expect(await readAll(target, [input])).toBeLessThan(50);
  },
);
