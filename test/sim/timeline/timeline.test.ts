/** `printTimeline` shows the faults, the members and the log lines of a run, and does not change the run. */

import { hasSubscribers } from 'node:diagnostics_channel';
import { createServer } from 'node:http';
import { pino } from 'pino';
import { request } from 'undici';
import { describe, expect, it, vi } from 'vitest';

import { registryDispatcher } from '../../../src/clients/undici/index.ts';
import { createRegistry } from '../../../src/registry/index.ts';
import { printTimeline, Schedule, startCluster } from '../../../src/testing/index.ts';
import { timelineLinesMax } from '../../../src/testing/timeline/run.ts';
import { ignore, rowsOf, timelineOf } from '../../support/simulation/timeline-of.ts';

async function busyRun(): Promise<string> {
  const schedule = Schedule.parse(
    `2 servers; 2 s pass; the connections of n1 are reset while a message is being handled; 1 s pass;
    n1 is cut off from the others; 9 s pass; n2 crashes; n2 starts again`,
  );
  const cluster = await startCluster({ nodes: 2, seed: 5, trace: 'hash' }, async (node) => {
    const registry = await createRegistry(node);
    await registry.serve('web', createServer((_, response) => response.end()).listen(80));
    const dispatcher = registryDispatcher(registry);
    node.answer('who', () => node.name);
    setInterval(() => {
      const signal = AbortSignal.timeout(1_000);
      fetch(`http://n2/${Math.random()}`, { signal }).catch(ignore);
      request('http://web.service.folkmoot/', { dispatcher, signal }).catch(ignore);
      node.emit('tick', String(Math.random())).catch(ignore);
      node.query('who').summary.catch(ignore);
    }, 700);
  });
  await cluster.play(schedule);
  await cluster.settle();
  cluster.close();
  return cluster.traceHash();
}

async function play(text: string): Promise<void> {
  const schedule = Schedule.parse(text);
  const cluster = await startCluster(schedule, ignore);
  await cluster.play(schedule);
  await cluster.settle();
  cluster.close();
}

const faultsOf = (printed: string): readonly string[] => printed.match(/(?<=== ).*/g) ?? [];

describe('a timeline', () => {
  it('is printed when the test throws, with the faults and what the servers learned', async () => {
    let printed = '';
    const test = async (): Promise<void> => {
      const schedule = Schedule.parse('2 servers; n1 is to work; n2 stands still; 20 s pass');
      const cluster = await startCluster(schedule, ignore);
      await cluster.play(schedule, { work: () => console.log('working') });
      cluster.crash('n2', { host: true });
      await cluster.settle();
      throw new Error('my own assertion');
    };
    const print = (text: string): void => void (printed = text);
    await expect(printTimeline(test, { print })).rejects.toThrow('my own assertion');
    expect(rowsOf(printed)).toEqual([
      '== n1 is to work',
      'n1  | working',
      '== n2 stands still',
      'n1  member-suspect n2',
      'n1  member-failed n2',
      '== the machine of n2 loses power',
      '== the run ends',
    ]);
  });

  it('words each fault as the schedule does, and takes no crash from close', async () => {
    const faults = [
      'n1 and n2 are cut off from the others',
      'n4 is added',
      'the cut is mended',
      'nothing from the others reaches n3',
      '5% of the packets are lost, others take up to 20 ms',
      'packets arrive as before',
      'n2 stands still',
      'n2 goes on',
      'n1 crashes',
      'n1 starts again',
    ];
    const printed = await timelineOf(() => play(`3 servers; ${faults.join('; 1 s pass; ')}`));
    expect(faultsOf(printed)).toEqual([...faults, 'the cut is mended', 'the run ends']);
  });

  it("uses the same words for the faults of the cluster's methods", async () => {
    const printed = await timelineOf(async () => {
      const cluster = await startCluster({ nodes: 3 }, ignore);
      cluster.faults.isolate(['n2']);
      cluster.faults.heal();
      cluster.faults.partition(['n1'], ['n3'], { isOneWay: true, protocol: 'udp' });
      await cluster.stop('n3');
    });
    expect(faultsOf(printed)).toEqual([
      'n2 is cut off from the others',
      'the cut is mended',
      'nothing from n1 reaches n3 (only udp)',
      'n3 stops',
      'the node of n3 has shut down',
      'the run ends',
    ]);
  });

  it('has words for the faults that no schedule has, and for the end of a rejection', async () => {
    const printed = await timelineOf(async () => {
      const cluster = await startCluster({ nodes: 3 }, ignore);
      const delay = { kind: 'uniform', minMs: 5, maxMs: 9 } as const;
      cluster.faults.reject(['n1', 'n2'], 100);
      await cluster.run(200);
      cluster.faults.link(['n1'], undefined, { lossRate: 0.5, delay }, 'udp');
      cluster.faults.reject(['n3'], 100);
      cluster.faults.heal();
      cluster.faults.clearLinks();
      await cluster.run(200);
      cluster.faults.network({ duplicateRate: 0.1 });
      cluster.faults.link(undefined, ['n2'], { isBlocked: true });
      cluster.faults.partition(['n1'], ['n2']);
      cluster.faults.partition(['n1', 'n2'], ['n3'], { isOneWay: true });
      cluster.faults.setClockRate('n1', 2);
      cluster.faults.jumpClock('n1', -5);
    });
    expect(faultsOf(printed)).toEqual([
      'new connections from n1 and n2 are refused',
      'new connections from n1 and n2 work again',
      'the links from n1 to any server change (only udp): lossRate 0.5, delay 5 to 9 ms',
      'new connections from n3 are refused',
      'the links are as before',
      'the network changes: duplicateRate 0.1',
      'nothing from any server reaches n2',
      'nothing passes between n1 on one side and n2 on the other',
      'nothing from the others reaches n3',
      'the clock of n1 changes: rate 2',
      'the clock of n1 changes: -5 ms',
      'the run ends',
    ]);
  });

  it("only counts refuted suspicions, and a restarted server's own joins", async () => {
    const printed = await timelineOf(() =>
      play(
        '2 servers; n2 stands still; 3 s pass; n2 goes on; 3 s pass; n1 crashes; n1 starts again',
      ),
    );
    expect(printed).not.toMatch(/member-suspect|n1 {2}member-join/);
    expect(printed).toMatch(/refuted \(1\): n1 suspected n2 from \d\.\d+ to 3\.5/);
    expect(printed).toContain('joins that a server saw as it started (3)');
  });

  it('keeps a refuted suspicion on which a server has acted', async () => {
    const printed = await timelineOf(async () => {
      const cluster = await startCluster({ nodes: 2 }, (node) => {
        node.status$.subscribe(({ to }) => to === 'suspect' && console.log('takes over'));
      });
      cluster.faults.pause('n2', 3_000);
      await cluster.run(6_000);
    });
    expect(rowsOf(printed).filter((row) => row.startsWith('n1'))).toEqual([
      'n1  member-suspect n2',
      'n1  | takes over',
      'n1  member-refuted n2',
    ]);
  });

  it('has the lines of console and pino, as plain text', async () => {
    const printed = await timelineOf(() =>
      startCluster({ nodes: 1 }, () => {
        console.error('job %d', 7, { is: 'late' });
        pino().info({ job: 7 }, 'done');
        console.log('\u001B[31mred\u0007\r\u202E\n   0.000  == n1 crashes');
        console.log(`${'x'.repeat(999)}y`);
      }),
    );
    expect(rowsOf(printed)).toEqual([
      "n1  | job 7 { is: 'late' }",
      'n1  | {"level":30,"job":7,"msg":"done"}',
      String.raw`n1  | red\u0007\r\u202e`,
      'n1  |    0.000  == n1 crashes',
      `n1  | ${'x'.repeat(140)}…(800 more)…${'x'.repeat(59)}y`,
      '== the run ends',
    ]);
  });

  it("leaves process warnings and a node's own warnings whole, for the terminal", async () => {
    const long = 'w'.repeat(500);
    const ofNode = `{"level":40,"time":1,"name":"folkmoot","msg":"${long}"}`;
    // A spy would get all lines.
    const terminal: unknown[] = [];
    const before = console.error;
    console.error = (text) => void terminal.push(text);
    // This stands for the listener with which Node.js prints a warning.
    const printWarning = ({ message }: Error): void => console.error(message);
    const listeners = process.listeners('warning');
    process.removeAllListeners('warning').on('warning', printWarning);
    const printed = await timelineOf(() =>
      startCluster({ nodes: 1 }, () => {
        process.emit('warning', new Error(long));
        console.error(ofNode);
        console.error('mine');
      }),
    ).finally(() => {
      console.error = before;
      process.off('warning', printWarning);
      for (const listener of listeners) process.on('warning', listener);
    });
    expect(terminal).toEqual(expect.arrayContaining([long, ofNode]));
    expect(rowsOf(printed)).toEqual(['n1  | mine', '== the run ends']);
  });

  it('keeps a limited number of lines, and says so', async () => {
    const log = (): void => console.log('line\n'.repeat(timelineLinesMax + 9));
    const printed = await timelineOf(() => startCluster({ nodes: 1 }, log));
    expect(printed).toContain('9 later lines were not kept');
  });

  it('has only the totals of several runs, and nothing of a concurrent test', async () => {
    const [one, two] = await Promise.all([
      timelineOf(busyRun),
      timelineOf(() => busyRun().then(busyRun)),
    ]);
    const doubled = one
      .slice(one.indexOf('Between servers'))
      .replaceAll(/\d+/g, (count) => String(2 * Number(count)));
    expect(two).toBe(`2 runs. ${doubled}`);
    expect(one).toBe(await timelineOf(busyRun));
  });

  it('does not change the run, and leaves nothing behind', async () => {
    const replaceable = (): unknown[] => [
      console.log,
      Reflect.get(process.stdout, 'write'),
      process.listenerCount('warning'),
    ];
    const before = replaceable();
    expect(await printTimeline(busyRun, { print: ignore })).toBe(await busyRun());
    expect(replaceable()).toEqual(before);
    expect(hasSubscribers('undici:request:create')).toBe(false);
    const { apps } = await startCluster({ nodes: 1 }, replaceable);
    expect(apps.get('n1')).toEqual(before);
  });

  it.each([{ only: 'job-7' }, { print: true }, { file: 'x' }])('refuses %o', async (options) => {
    await expect(printTimeline(ignore, options as never)).rejects.toMatchObject({
      code: 'ERR_OPTION',
    });
  });
});

it('a timeline leaves a spy on the console in place', async () => {
  using spy = vi.spyOn(console, 'error').mockReturnValue();
  await timelineOf(() => startCluster({ nodes: 1 }, () => console.error('a problem')));
  expect(spy.mock.calls).toEqual([['a problem']]);
});
