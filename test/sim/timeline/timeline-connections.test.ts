/** A timeline shows what servers send over connections, and pairs an answer with a call only in HTTP. */

import { once } from 'node:events';
import { createServer, get } from 'node:http';
import type { RequestListener } from 'node:http';
import { connect, createServer as createTcpServer } from 'node:net';
import type { Socket } from 'node:net';
import { request } from 'undici';
import { describe, expect, it } from 'vitest';
import { WebSocket, WebSocketServer } from 'ws';

import { RegistryAgent } from '../../../src/clients/http/index.ts';
import { registryDispatcher } from '../../../src/clients/undici/index.ts';
import type { FolkmootNode } from '../../../src/index.ts';
import { createRegistry } from '../../../src/registry/index.ts';
import { startCluster } from '../../../src/testing/index.ts';
import type { TestCluster } from '../../../src/testing/index.ts';
import { ignore, rowsOf, timelineOf } from '../../support/simulation/timeline-of.ts';

/** `n2` serves, and each server has three ways to call it. */
async function web(node: FolkmootNode) {
  const registry = await createRegistry(node);
  const server = createServer(({ url }, response) => {
    if (url !== '/never') response.writeHead(url === '/missing' ? 404 : 200).end();
  });
  if (node.name === 'n2') await registry.serve('web', server.listen(80));
  const [agent, dispatcher] = [new RegistryAgent(registry), registryDispatcher(registry)];
  const byName = 'http://web.service.folkmoot';
  const signal = (): AbortSignal => AbortSignal.timeout(1_000);
  return {
    fetch: (path: string) => void fetch(`http://n2${path}`, { signal: signal() }).catch(ignore),
    http: (path: string) =>
      void get(byName + path, { agent, signal: signal() }, (response) => response.resume()).on(
        'error',
        ignore,
      ),
    undici: (path: string) =>
      void request(byName + path, { dispatcher, signal: signal() }).catch(ignore),
  };
}

const withHttp = (listener: RequestListener): Promise<TestCluster<void>> =>
  startCluster({ nodes: 2 }, () => void createServer(listener).listen(80));

const withTcp = (accept: (socket: Socket) => unknown): Promise<TestCluster<void>> =>
  startCluster({ nodes: 2 }, () => {
    createTcpServer((socket) => void accept(socket.on('error', ignore))).listen(7);
  });

const dial = (): Socket => connect(7, 'n2').on('error', ignore);

describe('HTTP on a timeline', () => {
  it.each(['fetch', 'http', 'undici'] as const)('has the calls of %s', async (client) => {
    const printed = await timelineOf(async () => {
      const cluster = await startCluster({ nodes: 2 }, web);
      await cluster.run(1_000);
      for (const path of ['/missing', '/never', '/cut']) {
        if (path === '/cut') cluster.faults.isolate(['n2']);
        await cluster.call('n1', (clients) => clients[client](path));
        await cluster.run(15_000);
      }
    });
    expect(printed).toMatch(/n1 {2}-> n2:80 GET \/missing {2}=> 404 \(\d ms\)\n/);
    expect(printed).toMatch(/GET \/never {2}=> given up after \d+ ms; the request arrived\n/);
    expect(printed).toMatch(/n1 {2}-> n2:80 GET \/cut {2}=> .*never (arrived|sent)/);
    expect(printed).not.toContain('/health');
    expect(printed).toMatch(/health checks of serve \(\d+\)/);
  });

  it("has bodies and the program's own headers, and only matches answers too", async () => {
    const test = async (): Promise<void> => {
      const cluster = await withHttp(({ url = '' }, response) => {
        response.write('owner of ');
        response.end(url === '/a' ? 'job-7' : 'job-8');
      });
      for (const path of ['/a', '/b']) {
        const init = { method: 'PUT', headers: { 'x-epoch': '3' }, body: '{"v":1}' };
        await cluster.call('n1', async () => (await fetch(`http://n2${path}`, init)).text());
      }
    };
    const printed = await timelineOf(test, { only: /job-7/g });
    expect(rowsOf(printed)).toEqual([
      expect.stringContaining('PUT /a [x-epoch: 3] {"v":1}  => 200 owner of job-7 ('),
      '== the run ends',
    ]);
    expect(printed).toContain('lines that the option only does not match (1)');
  });

  it('tells a lost answer from a lost request', async () => {
    const printed = await timelineOf(async () => {
      const cluster = await withHttp((_, response) => setTimeout(() => response.end('done'), 50));
      const signal = (): AbortSignal => AbortSignal.timeout(500);
      await cluster.call('n1', () => void fetch('http://n2/', { signal: signal() }).catch(ignore));
      await cluster.run(10);
      cluster.faults.isolate(['n2']);
      await cluster.run(1_000);
    });
    expect(printed).toMatch(
      /given up after 500 ms; the request arrived, and n2 answered 200 done at 0\.55\d, but the caller never got that/,
    );
    expect(printed).toContain('HTTP calls: 1 (1 without an answer)');
  });

  it('pairs pipelined calls, also if their answers come in one write', async () => {
    const printed = await timelineOf(async () => {
      const answers = [
        'HTTP/1.1 100 Continue\r\n\r\n',
        'HTTP/1.1 200 OK\r\ncontent-length: 3\r\n\r\none',
        'HTTP/1.1 409 Conflict\r\ncontent-length: 3\r\n\r\ntwo',
      ];
      const cluster = await withTcp((socket) =>
        socket.on('data', () => socket.write(answers.join(''))),
      );
      const calls = 'GET /1 HTTP/1.1\r\n\r\nGET /2 HTTP/1.1\r\n\r\n';
      await cluster.call('n1', () => dial().resume().write(calls));
      await cluster.run(1_000);
    });
    expect(printed).toMatch(/GET \/1 {2}=> 200 one .*\n.*GET \/2 {2}=> 409 two /);
  });

  it('has the data that a response pushes later, and the end of its connection', async () => {
    const printed = await timelineOf(async () => {
      const cluster = await withHttp((_, response) => {
        response.flushHeaders();
        setTimeout(() => response.write('data: sold\n\n'), 500);
      });
      await cluster.call('n1', () =>
        get('http://n2/feed', (feed) => feed.on('error', ignore).resume()),
      );
      await cluster.run(1_000);
      cluster.crash('n2');
      await cluster.run(10);
    });
    expect(rowsOf(printed).slice(0, 4)).toEqual([
      expect.stringContaining('n1  -> n2:80 #1 GET /feed  => 200'),
      'n2  -> n1 #1 data: sold',
      '== n2 crashes',
      'n1  <- n2:80 #1 (the connection has ended: closed by the other side)',
    ]);
  });

  it('has the messages of a WebSocket without their masks', async () => {
    const printed = await timelineOf(async () => {
      const cluster = await startCluster({ nodes: 2 }, () => {
        new WebSocketServer({ port: 80 }).on('connection', (socket) => {
          socket.on('message', () => socket.send('h'.repeat(130)));
        });
      });
      await cluster.call('n1', async () => {
        const socket = new WebSocket('ws://n2/chat');
        await once(socket, 'open');
        socket.send('hello');
        await once(socket, 'message');
      });
    });
    expect(rowsOf(printed).slice(0, 3)).toEqual([
      expect.stringMatching(/n1 {2}-> n2:80 #1 GET \/chat .*=> 101/),
      'n1  -> n2:80 #1 hello',
      `n2  -> n1 #1 ${'h'.repeat(130)}`,
    ]);
  });
});

describe('other data on a timeline', () => {
  it('has one-way lines, which the totals do not call unanswered', async () => {
    const printed = await timelineOf(async () => {
      const cluster = await withTcp((socket) => socket.once('data', () => socket.end('OK\r\n')));
      await cluster.call('n1', () => dial().resume().end('SET a\nSET b\n'));
      await cluster.run(1_000);
    });
    expect(rowsOf(printed)).toEqual([
      String.raw`n1  -> n2:7 #1 SET a\nSET b`,
      'n2  -> n1 #1 OK',
      '== the run ends',
    ]);
    expect(printed).toContain('ordinary closes of short or HTTP connections (1)');
    expect(printed).toContain('Between servers: one-way messages: 2 (0 did not arrive).');
  });

  it.each([
    ['0100ff', '<01 00 ff>'],
    ['0a', '<0a>'],
    [`00000007${Buffer.from('{"a":1}').toString('hex')}`, '<00 00 00 07> {"a":1}'],
    ['1b'.repeat(40), `<${'1b '.repeat(31)}1b> …(40 B in all)`],
  ])('shows the bytes %s', async (hex, shown) => {
    const printed = await timelineOf(async () => {
      const cluster = await withTcp((socket) => socket.resume());
      await cluster.call('n1', () => dial().write(Buffer.from(hex, 'hex')));
      await cluster.run(1_000);
    });
    expect(rowsOf(printed)[0]).toBe(`n1  -> n2:7 #1 ${shown}`);
  });

  it('tells what was never sent, what never arrived, and when a held message arrives', async () => {
    const printed = await timelineOf(async () => {
      const cluster = await withTcp((socket) => socket.resume());
      await cluster.call('n1', () => connect(8, 'n2').on('error', ignore).write('refused'));
      const { socket } = await cluster.call('n1', () => ({ socket: dial() }));
      await cluster.run(200);
      cluster.faults.pause('n2', 400);
      await cluster.call('n1', () => socket.write('held'));
      await cluster.run(500);
      cluster.faults.isolate(['n2']);
      await cluster.call('n1', () => socket.end('lost'));
      await cluster.run(200);
    });
    expect(rowsOf(printed)).toEqual([
      expect.stringMatching(/#1 refused {2}=> never sent: could not connect, ECONNREFUSED/),
      'n1  -> n2:7 #2 (connects)',
      '== n2 stands still',
      'n1  -> n2:7 #2 held  => arrived 400 ms later',
      '== n2 goes on',
      'n2  <- n1 #2 held  => sent at 0.700, arrives only now',
      '== n2 is cut off from the others',
      'n1  -> n2:7 #2 lost  => never arrived',
      'n1  -> n2:7 #2 (ends its side of the connection)  => never arrived',
      '== the run ends',
    ]);
  });

  it('shows a message that a later one has overtaken', async () => {
    const printed = await timelineOf(async () => {
      const cluster = await withTcp((socket) => socket.resume());
      const { old } = await cluster.call('n1', () => ({ old: dial() }));
      await cluster.run(200);
      cluster.faults.isolate(['n2']);
      await cluster.call('n1', () => old.write('SET old'));
      await cluster.run(50);
      cluster.faults.heal();
      await cluster.call('n1', () => dial().write('SET new'));
      await cluster.run(1_000);
    });
    expect(printed).toContain('SET old  => sent at 0.700, arrives after the message of 0.750');
  });

  it.each([
    ['a healthy network after a fault', 0, false],
    ['a fault that delays by a few milliseconds', 20, true],
  ])('notes an overtaken message, or not, on %s', async (_, maxMs, isNoted) => {
    const printed = await timelineOf(async () => {
      const cluster = await withTcp((socket) => socket.resume());
      const { old } = await cluster.call('n1', () => ({ old: dial() }));
      cluster.faults.jumpClock('n1', 1);
      if (maxMs > 0) cluster.faults.network({ delay: { kind: 'uniform', minMs: 1, maxMs } });
      for (let count = 0; count < 20; count += 1) {
        await cluster.call('n1', () => dial().write(`new ${count}`));
        await cluster.run(0.25);
        await cluster.call('n1', () => old.write(`old ${count}`));
      }
      await cluster.run(1_000);
    });
    expect(printed.includes('arrives after')).toBe(isNoted);
  });

  it('notes no overtaken message if only its reader was slow', async () => {
    const printed = await timelineOf(async () => {
      const cluster = await withTcp((socket) => setTimeout(() => socket.resume(), 50));
      await cluster.call('n1', () => {
        const socket = dial().on('connect', () => socket.write(Buffer.alloc(100_000)));
        setTimeout(() => socket.write('old'), 10);
        setTimeout(() => dial().write('new'), 20);
      });
      await cluster.run(1_000);
    });
    expect(printed).toContain('#1 old');
    expect(printed).not.toContain('arrives after');
  });
});

describe('credentials on a timeline', () => {
  it('are marks, which are equal for equal values and count from 1 in each timeline', async () => {
    const test = async (token: string): Promise<void> => {
      using cluster = await withHttp((_, response) =>
        response.setHeader('Set-Cookie', 'id=1').end(),
      );
      const call = (headers: Record<string, string>): Promise<unknown> =>
        cluster.call('n1', () => fetch('http://n2/', { headers }));
      await call({ authorization: token, 'x-colour': 'shown' });
      await call({ 'Proxy-Authorization': token, Cookie: 'id=2' });
    };
    for (const token of ['Bearer abc', `Bearer ${'x'.repeat(999)}`]) {
      const rows = rowsOf(await timelineOf(() => test(token)));
      expect(rows.map((row) => row.match(/\[.*?\]/g)?.join(' '))).toEqual([
        '[authorization: <secret-1>] [x-colour: shown] [Set-Cookie: <secret-2>]',
        '[Proxy-Authorization: <secret-1>] [Cookie: <secret-3>] [Set-Cookie: <secret-2>]',
        undefined,
      ]);
    }
  });

  it.each([
    ['GET http://me:hunter2@db/a HTTP/1.1\r\n\r\n', 'GET http://me:<secret-1>@db/a'],
    ['GET / HTTP/1.1\r\nReferer: http://me:hunter2@db\r\n\r\n', 'http://me:<secret-1>@db]'],
    ['SEND\nAuthorization: hunter2\n\n', 'Authorization: <secret-1>'],
    ["URL {\n  username: 'me',\n  password: 'hunter2',", "password: '<secret-1>'"],
    ['{"url":"redis://:hun@ter2@db:6379"}', 'redis://:<secret-1>@db:6379'],
    [`${'x'.repeat(125)} a://me:hunter2${'y'.repeat(99)}@db`, 'me:<secret-1>@db'],
    [`\0${'x'.repeat(180)} a://me:hunter2${'y'.repeat(99)}@db`, 'me:<secret-1>'],
    [
      'OPTIONS * RTSP/1.0\r\nAuthorization: hunter2\r\nCSeq: 1\r\n\r\n',
      'Authorization: <secret-1>',
    ],
    ["password: 'null-hunter2'", "password: '<secret-1>'"],
    ['{"lockToken":"job-7","token":"hunter2"}', '{"lockToken":"job-7","token":"<secret-1>"}'],
    ['["http://db:80","me@example.org"]', '["http://db:80","me@example.org"]'],
  ])('are hidden in any data (%#)', async (data, shown) => {
    const printed = await timelineOf(async () => {
      const cluster = await withTcp((socket) => socket.resume());
      await cluster.call('n1', () => dial().write(data));
    });
    expect(printed).toContain(shown);
    expect(printed).not.toContain('ter2');
  });

  it('are hidden in the URLs of log lines', async () => {
    const log = (): void => console.log('opening postgres://me:hunter2@db/shop');
    const printed = await timelineOf(() => startCluster({ nodes: 1 }, log));
    expect(printed).toContain('| opening postgres://me:<secret-1>@db/shop');
  });
});

it.each([
  ['stalls', { 'content-length': '100' }, false, true],
  ['is cut off', { 'transfer-encoding': 'chunked' }, false, true],
  ['ends later', { 'transfer-encoding': 'chunked' }, true, false],
])('a timeline tells whether a body is whole if it %s', async (how, headers, ends, isMarked) => {
  const printed = await timelineOf(async () => {
    using cluster = await withHttp((_request, response) => {
      response.writeHead(200, headers).write('part');
      if (how !== 'stalls') setTimeout(() => (ends ? response.end() : response.destroy()), 50);
    });
    await cluster.call('n1', () => fetch('http://n2/'));
    await cluster.run(1_000);
  });
  expect(printed).toContain('=> 200 part');
  expect(printed.includes('the body never ended')).toBe(isMarked);
});

it('a timeline takes a body without a length for whole, because it ends with its connection', async () => {
  const printed = await timelineOf(async () => {
    using cluster = await withTcp((socket) =>
      socket.once('data', () => socket.end('HTTP/1.0 200 OK\r\n\r\nall')),
    );
    await cluster.call('n1', () => once(get('http://n2:7/'), 'response'));
    await cluster.run(1_000);
  });
  expect(printed).toMatch(/=> 200 all \(\d+ ms\)/);
});

it('a timeline tells of a broken body even if the test ends at once', async () => {
  const printed = await timelineOf(async () => {
    using cluster = await withHttp((_request, response) => void response.write('part'));
    const response = await cluster.call('n1', () => fetch('http://n2/'));
    cluster.crash('n2');
    await cluster.call('n1', () => response.text().catch(ignore));
  });
  expect(printed).toContain('the body never ended');
});

it('a timeline shows the status of an answer whose body nobody reads', async () => {
  const printed = await timelineOf(async () => {
    using cluster = await withHttp((_, response) => response.end('a'.repeat(200_000)));
    await cluster.call('n1', () => once(get('http://n2/'), 'response'));
    await cluster.run(3_000);
  });
  expect(printed).toContain('=> 200');
});
