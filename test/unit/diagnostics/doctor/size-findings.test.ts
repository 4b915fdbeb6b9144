import { expect, it } from 'vitest';

import { sizeFindings } from '../../../../src/diagnostics/doctor/size-findings.ts';
import type { NodeUsage } from '../../../../src/diagnostics/doctor/size-findings.ts';

const anHour: NodeUsage = {
  members: 100,
  expected: { memoryMb: 70, cpuMsPerMinute: 300, bytesPerSecond: 600 },
  uptimeMs: 3_600_000,
  bytesSent: 3_600_000,
  process: { memoryMb: 80, cpuMs: 24_000 },
  catalogue: { bytes: 79, bytesMax: 100 },
};

const warnings = (changes: Partial<NodeUsage>) =>
  sizeFindings({ ...anHour, ...changes }).flatMap(({ verdict, text }) =>
    verdict === 'ok' ? [] : text,
  );

it('usual costs are shown beside the costs of an idle cluster', () => {
  const text =
    'usual for 100 members: 80 MB of memory (70 at rest), 400 ms of CPU time a minute (300 at rest), 1000 bytes sent a second (600 at rest)';
  expect(sizeFindings(anHour)).toEqual([{ check: 'size', verdict: 'ok', text }]);
});

it.each([
  [{ process: { memoryMb: 211, cpuMs: 0 } }, '211 MB'],
  [{ process: { memoryMb: 80, cpuMs: 420_000 } }, '7000 ms'],
  [{ bytesSent: 72_000_000 }, '20000 bytes'],
  [{ catalogue: { bytes: 80, bytesMax: 100 } }, "80 of the catalogue's 100"],
])('%j is reported as unusual', (changes, text) => {
  expect(warnings(changes)).toEqual([expect.stringContaining(text)]);
});

it('the cost of the start is not held against a young node', () => {
  expect(warnings({ uptimeMs: 1_000 })).toEqual([]);
});
