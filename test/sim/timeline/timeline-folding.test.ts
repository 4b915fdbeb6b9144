/** A timeline folds what repeats, counts it, and keeps what is unusual. */

import { createHash } from 'node:crypto';
import { createServer } from 'node:http';
import { connect, createServer as createTcpServer } from 'node:net';
import { describe, expect, it } from 'vitest';

import { printTimeline, startCluster } from '../../../src/testing/index.ts';
import type { TimelineOptions } from '../../../src/testing/index.ts';
import { ignore, rowsOf, timelineOf } from '../../support/simulation/timeline-of.ts';

/** Runs one server for 100 s, which logs the result of `textOf` every second. */
async function logEachSecond(textOf: (second: number) => string | undefined): Promise<void> {
  const cluster = await startCluster({ nodes: 1 }, () => {
    let second = 0;
    setInterval(() => {
      const text = textOf((second += 1));
      if (text !== undefined) console.log(text);
    }, 1_000);
  });
  await cluster.run(100_000);
}

/** `n1` calls `n2` each second, and tries a failed call once more at `n3`. */
async function callEachSecond(fails: (job: number) => boolean, seconds: number): Promise<void> {
  const cluster = await startCluster({ nodes: 3 }, (node) => {
    createServer(({ url = '' }, response) => {
      const isFailure = node.name === 'n2' && fails(Number(url.slice('/job-'.length)));
      response.writeHead(isFailure ? 503 : 200).end();
    }).listen(80);
    let job = 0;
    const call = async (path: string): Promise<void> => {
      if (!(await fetch(`http://n2${path}`)).ok) await fetch(`http://n3${path}`);
    };
    if (node.name === 'n1') setInterval(() => void call(`/job-${(job += 1)}`), 1_000);
  });
  await cluster.run(seconds * 1_000);
  cluster.close();
}

const logsOf = (printed: string): readonly string[] => printed.match(/(?<=\| ).*/g) ?? [];

describe('folding', () => {
  it('keeps the first and the last of similar lines between two faults, unless they are asked for', async () => {
    const test = async (): Promise<void> => {
      const cluster = await startCluster({ nodes: 1 }, () => {
        let count = 0;
        setInterval(() => console.log(`beat ${(count += 1)}`), 1_000);
      });
      await cluster.run(100_000);
      cluster.faults.jumpClock('n1', 1);
      await cluster.run(100_000);
    };
    expect(logsOf(await timelineOf(test))).toEqual([
      'beat 1  [and 98 more like it, until 99.000]',
      'beat 100',
      'beat 101  [and 98 more like it, until 199.000]',
      'beat 200',
    ]);
    expect(logsOf(await timelineOf(test, { only: /beat 7.$/g }))).toHaveLength(10);
  });

  it.each<[string, (second: number) => string | undefined, readonly string[]]>([
    ['a count that skips', (at) => `v${at < 50 ? at : at + 1}`, ['v1', 'v49', 'v51', 'v101']],
    [
      'a constant that changes',
      (at) => `term ${at === 50 ? 4 : 3}`,
      ['term 3', 'term 4', 'term 3'],
    ],
    ['a silence', (at) => (at === 50 ? undefined : 'beat'), ['beat', 'beat']],
    [
      'a value that goes back',
      (at) => `v${at === 50 ? 7 : at * at}`,
      ['v1', 'v2401', 'v7', 'v10000'],
    ],
    [
      'another server',
      (at) => (at === 50 ? 'to n1' : `to m${at}`),
      ['to m1', 'to m49', 'to n1', 'to m51', 'to m100'],
    ],
  ])('keeps %s', async (_, textOf, expected) => {
    const logs = logsOf(await timelineOf(() => logEachSecond(textOf)));
    expect(logs.map((log) => log.replace(/ {2}\[.*/, ''))).toEqual(expected);
  });

  const scattered = (second: number): string =>
    `job-${(second * 7_919) % 101}-${(second * 37) % 73}`;

  it('keeps a thing that one server has done twice', async () => {
    const printed = await timelineOf(() => logEachSecond((at) => scattered(at === 60 ? 30 : at)));
    expect(printed).toContain(`30.000  n1  | ${scattered(30)}\n`);
    expect(printed).toContain(`60.000  n1  | ${scattered(30)}  [same as at 30.000]\n`);
  });

  it('says of a repeated call that the same was sent, because its answer may differ', async () => {
    const printed = await timelineOf(async () => {
      using cluster = await startCluster({ nodes: 2 }, () => {
        createServer((_request, response) => response.end()).listen(80);
      });
      for (const job of [1, 2, 3, 4, 5, 6, 7, 8, 3]) {
        await cluster.call('n1', () => fetch(`http://n2/${scattered(job)}`));
        await cluster.run(1_000);
      }
    });
    expect(printed).toMatch(new RegExp(`${scattered(3)} .*\\[the same was sent at 2\\.\\d+\\]`));
  });

  it('keeps a thing that two servers have done', async () => {
    const printed = await timelineOf(async () => {
      const cluster = await startCluster({ nodes: 2 }, (node) => {
        let second = node.name === 'n1' ? 0 : 100;
        setInterval(() => console.log(scattered((second += 1) === 140 ? 30 : second)), 1_000);
      });
      await cluster.run(90_000);
    });
    expect(logsOf(printed).filter((log) => log === scattered(30))).toHaveLength(2);
  });

  it('keeps all lines about a thing, if it keeps one of them', async () => {
    const textOf = (at: number): string =>
      at % 40 === 0 ? `got job-${at}\nlater job-${at}` : `got job-${at}`;
    const printed = await timelineOf(() => logEachSecond(textOf));
    expect(printed).toMatch(/got job-40 .*\n.*later job-40\n/);
  });

  it("keeps what the test's error names", async () => {
    let printed = '';
    const test = async (): Promise<void> => {
      await logEachSecond((at) => `finished job-${at}`);
      throw new Error('the result of job-42 is wrong.');
    };
    await printTimeline(test, { print: (text) => (printed = text) }).catch(ignore);
    expect(printed).toContain('| finished job-42 ');
  });

  const digestOf = (second: number): Buffer => createHash('sha256').update(`${second}`).digest();
  const base64 = (second: number): string => digestOf(second).toString('base64url').slice(0, 7);
  const base36 = (second: number): string =>
    digestOf(second).readUInt32BE().toString(36).padStart(6, 'q').slice(-6);
  /** As in the ids of Socket.IO, only the end varies. */
  const clockLike = (second: number): string =>
    `Pxyz${second === 70 ? 'abc' : base64(second).slice(0, 3).replaceAll('c', 'C')}`;

  it.each([base64, base36, clockLike])(
    'takes letters and digits for ids, so that a gap shows (%#)',
    async (idOf) => {
      const textOf = (at: number): string => `["tick",${at < 50 ? at : at + 1},"${idOf(at)}"]`;
      const logs = logsOf(await timelineOf(() => logEachSecond(textOf)));
      expect(logs.map((log) => Number(/\d+/.exec(log)?.[0]))).toEqual([1, 49, 51, 101]);
    },
  );

  it.each<[string, (second: number) => string, string]>([
    ['among words with capitals', (at) => ['userJoin', 'userPing'][at % 2] ?? '', 'userLeft'],
    ['with letters that no id has', (at) => `job-${at + 100}`, 'crashed'],
    ['of another length', base64, 'failed'],
    ['that is short', (at) => base36(at).slice(-4), 'lost'],
    [
      'among mostly plain words',
      (at) => (at % 4 === 0 ? base36(at) : base36(at).replaceAll(/\d/g, 'x')),
      'failed',
    ],
  ])('takes no word %s for an id', async (_, usual, word) => {
    const textOf = (at: number): string => `got ${at === 50 ? word : usual(at)}`;
    expect(logsOf(await timelineOf(() => logEachSecond(textOf)))).toContain(`got ${word}`);
  });

  it('takes no names of methods for ids, even if they have one length', async () => {
    const methods = ['get', 'put', 'del', 'pay'].flatMap((verb) => [
      `${verb}Order`,
      `${verb}Stock`,
    ]);
    const logs = logsOf(await timelineOf(() => logEachSecond((at) => `got ${methods[at % 8]}`)));
    for (const method of methods) expect(logs.join()).toContain(method);
  });

  it('keeps each failed call and its retry', async () => {
    const printed = await timelineOf(() => callEachSecond((job) => job > 20 && job <= 50, 100));
    expect(printed.match(/n2:80 GET \/job-\d+ {2}=> 503/g)).toHaveLength(30);
    expect(printed.match(/n3:80 GET \/job-\d+ {2}=> 200/g)).toHaveLength(30);
    expect(rowsOf(printed)).toHaveLength(65);
  });

  it.each<[string, (job: number) => boolean, number]>([
    ['an unbroken series', (job) => job > 20, 280],
    ['every second call', (job) => job % 2 === 0, 150],
  ])('counts the failures of %s, if they would not fit on two screens', async (_, fails, count) => {
    const printed = await timelineOf(() => callEachSecond(fails, 300));
    expect(rowsOf(printed).length).toBeLessThan(20);
    expect(printed).toMatch(new RegExp(`=> 503 .*and ${count - 2} more .* with the same outcome`));
  });

  it('keeps the retry that succeeds at last, among other calls', async () => {
    const printed = await timelineOf(async () => {
      const cluster = await startCluster({ nodes: 2 }, (node) => {
        let refusals = 10;
        createServer(({ url }, response) => {
          const isRefused = url === `/${scattered(20)}` && (refusals -= 1) >= 0;
          response.writeHead(isRefused ? 503 : 200).end();
        }).listen(80);
        const call = async (path: string): Promise<void> => {
          if (!(await fetch(`http://n2/${path}`)).ok) setTimeout(() => void call(path), 3_300);
        };
        let second = 0;
        if (node.name === 'n1') setInterval(() => void call(scattered((second += 1))), 1_000);
      });
      await cluster.run(90_000);
      cluster.close();
    });
    expect(printed).toContain(`GET /${scattered(20)}  => 200`);
  });

  it('folds a short connection as a whole, so that no request looks unanswered', async () => {
    const printed = await timelineOf(async () => {
      const cluster = await startCluster({ nodes: 2 }, (node) => {
        createTcpServer((socket) => socket.on('data', () => socket.end('OK'))).listen(7);
        let count = 0;
        const ask = (): unknown =>
          connect(7, 'n2')
            .resume()
            .write(`SET ${(count += 1)}`);
        if (node.name === 'n1') setInterval(ask, 1_000);
      });
      await cluster.run(20_000);
    });
    expect(rowsOf(printed)).toEqual([
      'n1  -> n2:7 #1 SET 1  [and 18 more exchanges like it, until 19.000]',
      'n2  -> n1 #1 OK',
      'n1  -> n2:7 #20 SET 20',
      'n2  -> n1 #20 OK',
      '== the run ends',
    ]);
  });

  it('keeps each type of binary message, and what comes straight back', async () => {
    const printed = await timelineOf(async () => {
      const cluster = await startCluster({ nodes: 2 }, (node) => {
        if (node.name === 'n2') {
          createTcpServer((socket) => socket.on('data', () => socket.write('ok'))).listen(7);
          return;
        }
        const socket = connect(7, 'n2').resume();
        let count = 0;
        setInterval(() => socket.write(Uint8Array.of((count += 1) % 2, count)), 1_000);
      });
      await cluster.run(41_000);
    });
    const data = rowsOf(printed).flatMap((row) => row.match(/<.. ..>|ok/g) ?? []);
    expect(data).toEqual(['<01 01>', 'ok', '<00 02>', 'ok', '<00 28>', 'ok', '<01 29>', 'ok']);
  });
});

describe("the end of a failed test's timeline", () => {
  async function endOf(
    message: string,
    options: TimelineOptions = {},
  ): Promise<string | undefined> {
    let printed = '';
    const test = async (): Promise<void> => {
      const cluster = await startCluster({ nodes: ['n1', 'n2'] }, ({ name }) => {
        let job = 0;
        const work = (): void =>
          console.log(
            `${name} in room-1 has job-${(job += 1)} of /orders/${job + 500} at ${job + 100_000}`,
          );
        setInterval(work, name === 'n1' ? 1_000 : 10_000);
      });
      await cluster.run(20_000);
      cluster.faults.jumpClock('n1', 777_777);
      await cluster.run(100_000);
      throw new Error(message);
    };
    await printTimeline(test, { ...options, print: (text) => (printed = text) }).catch(ignore);
    return printed.split("\n\nThe test's error names ")[1];
  }

  it('has the lines of the id that the error names, and the faults', async () => {
    expect(await endOf('job-4 has run twice')).toBe(
      [
        'job-4. These are its lines:',
        '   4.000  n1  | n1 in room-1 has job-4 of /orders/504 at 100004',
        '  20.500  == the clock of n1 changes: 777777 ms',
        '  40.000  n2  | n2 in room-1 has job-4 of /orders/504 at 100004',
      ].join('\n'),
    );
  });

  it.each([
    ['job-999 and job-7 differ from job-8.', 'job-7'],
    ['room-1 lacks job-7', 'job-7'],
    ['It fails on n2. It lacks job-7', 'job-7'],
    ['+ \u001B[32mjob-7\u001B[39m', 'job-7'],
    ['order 507 is lost', '507'],
    ['100007 is lost', '100007'],
    ['expected 507 to be 508', undefined],
    ['507 !== 508', undefined],
    ['the clock is wrong by 777777', undefined],
  ])('for %j is about %s', async (message, id) => {
    expect((await endOf(message))?.split('.')[0]).toBe(id);
  });

  it('takes no time for the number of a record', async () => {
    let printed = '';
    const test = async (): Promise<void> => {
      await logEachSecond((at) => `record ${at} took 7 ms`);
      throw new Error('record 7 is lost');
    };
    await printTimeline(test, { print: (text) => (printed = text) }).catch(ignore);
    expect(printed).toMatch(/its lines:\n +7\.000 {2}n1 {2}\| record 7 took 7 ms$/);
  });

  it('has no such lines if the test asks for others', async () => {
    expect(await endOf('job-4 has run twice', { only: /job-5 / })).toBeUndefined();
  });
});
