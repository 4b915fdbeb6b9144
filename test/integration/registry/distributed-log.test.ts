/** The log example as real processes: what was acknowledged survives kills, leaves and newcomers, once. */
// @module-tag long

import { rmSync } from 'node:fs';

import { describe, expect, it } from 'vitest';

import { LogCluster, runExample } from '../../support/example-logs/log-server.ts';
import {
  expectAllAgree,
  expectLogSurvives,
  expectOrdered,
} from '../../support/example-logs/log-scenario.ts';
import { waitFor } from '../../support/results/wait-for.ts';

describe('the distributed log', () => {
  it(
    'has every acknowledged record on every live server, once, after two were killed, two added, one came back and one left',
    // Each wait in it has a deadline of its own.
    { tags: 'long', timeout: 600_000 },
    async () => {
      await using cluster = new LogCluster(3);
      await expectLogSurvives(cluster, { records: 200 });
    },
  );

  it('begins another origin when a server comes back under its name with an empty disk', async () => {
    await using cluster = new LogCluster(2);
    const one = await cluster.start('log-1');
    await cluster.start('log-2');
    await cluster.start('log-3');
    const producer = cluster.startProducer('producer');
    await producer.writes(100);
    const before = await one.origin();
    await one.child.kill();
    rmSync(cluster.folderOf('log-1'), { recursive: true });
    const again = await cluster.start('log-1');
    await producer.writes(100);
    await producer.stop();
    await expectAllAgree(cluster.servers, producer.acknowledged);
    expect(await again.origin()).not.toBe(before);
    expect(Object.keys(await again.offsets())).toContain(before);
    await expectOrdered(cluster.servers, producer.acknowledged);
  });

  it(
    'runs as a demonstration in one terminal, and verifies its data at the end',
    { tags: 'long' },
    async () => {
      await using demo = runExample('--seconds', '5');
      await demo.ended;
      expect({ code: demo.process.exitCode, text: demo.text() }).toMatchObject({ code: 0 });
      const verdicts = demo.lines.filter((line) => line.includes('0 missing, 0 doubled'));
      expect(verdicts).toHaveLength(3);
      expect(demo.text()).not.toContain(' 0 acknowledged,');
    },
  );

  it('shuts down cleanly at an interrupt', { tags: 'long' }, async () => {
    await using demo = runExample('--servers', '2');
    await waitFor(() => demo.text().includes('records acknowledged: log-'), {
      describe: 'the producer writes',
    });
    demo.signal('SIGINT');
    await demo.ended;
    expect({ code: demo.process.exitCode, text: demo.text() }).toMatchObject({ code: 0 });
  });

  it(
    'kills its own servers if it is told to, and is interrupted while one is away',
    { tags: 'night' },
    async () => {
      await using demo = runExample('--chaos');
      await waitFor(() => /kill -9 log-/.test(demo.text()), {
        describe: 'a server is killed',
        deadlineMs: 60_000,
      });
      demo.signal('SIGINT');
      await demo.ended;
      expect({ code: demo.process.exitCode, text: demo.text() }).toMatchObject({ code: 0 });
      const verdicts = demo.lines.filter((line) => line.includes('0 missing, 0 doubled'));
      expect(verdicts).toHaveLength(3);
      expect(demo.text().match(/kill -9 log-/g)).toHaveLength(1);
    },
  );

  it(
    'says who stops replicating from a killed server, and how to end it',
    { tags: 'night' },
    async () => {
      await using demo = runExample();
      const lastWords = () =>
        ['log-1', 'log-3'].map(
          (name) =>
            demo.lines.findLast(
              (line) => line.includes(`  ${name} `) && line.endsWith('from log-2'),
            ) ?? '',
        );
      const allSay = (text: string) => () => lastWords().every((line) => line.includes(text));
      await waitFor(() => demo.text().includes('press Ctrl+C to end'), { deadlineMs: 60_000 });
      await waitFor(allSay('replicates from'));
      process.kill(Number(/log-2 is process (\d+)/.exec(demo.text())?.[1]), 'SIGKILL');
      await waitFor(allSay('stops replicating from'));
      demo.signal('SIGINT');
      await demo.ended;
      expect({ code: demo.process.exitCode, text: demo.text() }).toMatchObject({ code: 0 });
      expect(lastWords().filter((line) => line.includes('stops replicating'))).toHaveLength(2);
    },
  );

  it('prints its usage', async () => {
    await using help = runExample('--help');
    await help.ended;
    expect(help.process.exitCode).toBe(0);
    expect(help.text()).toContain('npm run example:log');
  });
});
