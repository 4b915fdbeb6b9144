/** Discovery by mDNS over loopback. */
// @module-tag long

import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { decode, encode } from 'dns-packet';
import { createNode } from 'folkmoot';
import { describe, expect, it } from 'vitest';

import { openMdns } from '../../../src/seeds/mdns/mdns.ts';
import type { MdnsOptions } from '../../../src/seeds/mdns/mdns.ts';
import { mdnsLimits } from '../../../src/seeds/mdns/mdns-limits.ts';
import type { MdnsLimits } from '../../../src/seeds/mdns/mdns-limits.ts';
import { Resources } from '../../support/processes/resources.ts';
import { loopbackName } from '../../support/machine/host.ts';
import { startFolkmootAgent } from '../../support/agents/folkmoot-agent.ts';
import { waitFor } from '../../support/results/wait-for.ts';

let clusters = 0;

/** Nobody else's cluster: all processes of a machine hear one another. */
function newCluster(): string {
  clusters += 1;
  return `test-${process.pid}-${clusters}`;
}

async function seeker(
  options: Partial<MdnsOptions> & { readonly cluster: string },
  limits: Partial<MdnsLimits> = {},
) {
  const mdns = await openMdns(
    {
      nodeName: `n${options.address?.port}`,
      address: { ip: '127.0.0.1', port: 7946 },
      interface: loopbackName,
      ipv4: true,
      ipv6: false,
      ...options,
    },
    { ...mdnsLimits, mdnsWaitMs: 50, ...limits },
  );
  const lookUp = () => mdns.lookUp(new AbortController().signal);
  /** All that look-ups have given, once that is at least `count` addresses. */
  const finds = async (count: number): Promise<readonly string[]> => {
    const found = new Set<string>();
    const isDone = async (): Promise<boolean> => {
      for (const one of await lookUp()) found.add(one);
      return found.size >= count;
    };
    await waitFor(isDone, { describe: `${count} members are found` });
    return [...found].toSorted();
  };
  return { mdns, lookUp, finds, [Symbol.asyncDispose]: async () => mdns.close() };
}

const address = (port: number, ip = '127.0.0.1') => ({ ip, port });

describe('members of a cluster', () => {
  // Go: TestCommandRun_mDNS
  it('find each other and later members, but not themselves', async () => {
    const cluster = newCluster();
    await using a = await seeker({ cluster, nodeName: 'a', address: address(1001) });
    await using b = await seeker({ cluster, nodeName: 'b.c', address: address(1002, '::1') });
    expect(await a.finds(1)).toEqual(['[::1]:1002']);
    expect(await b.finds(1)).toEqual(['127.0.0.1:1001']);
    await using c = await seeker({ cluster, nodeName: 'c', address: address(1003) });
    expect(await a.finds(2)).toEqual(['127.0.0.1:1003', '[::1]:1002']);
    expect(await c.finds(2)).toEqual(['127.0.0.1:1001', '[::1]:1002']);
  });

  it('find each other if one is a program and one an agent', async () => {
    await using resources = new Resources();
    const cluster = newCluster();
    const seeds = [`provider=mdns cluster=${cluster} interface=${loopbackName}`];
    const node = resources.add(
      await createNode({ name: 'program', bind: '127.0.0.1:0', seeds, logger: false }),
    );
    await node.ready();
    resources.add(
      await startFolkmootAgent({
        name: 'agent',
        flags: [`-discover=${cluster}`, `-mdns-iface=${loopbackName}`],
      }),
    );
    await waitFor(() => node.members.has('agent'), { describe: 'they meet' });
  });

  it('meet as two agents that know only the name of their cluster', async () => {
    await using resources = new Resources();
    const cluster = newCluster();
    const flags = [`-discover=${cluster}`, `-mdns-iface=${loopbackName}`];
    const first = resources.add(await startFolkmootAgent({ name: 'first', flags }));
    expect(first.text).toContain(`mDNS cluster: ${cluster}`);
    const second = resources.add(await startFolkmootAgent({ name: 'second', flags }));
    // Either may find the other first, and nobody dials a live member.
    await waitFor(() => (first.text + second.text).includes('agent.mdns: Joined 1 hosts'), {
      deadlineMs: 60_000,
    });
    for (const agent of [first, second]) {
      await waitFor(
        async () => {
          const { first: one, second: two } = await agent.view();
          return one?.status === 'alive' && two?.status === 'alive';
        },
        { describe: `${agent.name} knows both`, deadlineMs: 30_000 },
      );
    }
  });

  it('do not find the members of another cluster', async () => {
    await using a = await seeker({ cluster: newCluster(), address: address(1001) });
    const cluster = newCluster();
    await using b = await seeker({ cluster, address: address(1002) });
    await using c = await seeker({ cluster, address: address(1003) });
    expect(await b.finds(1)).toEqual(['127.0.0.1:1003']);
    expect(await c.finds(1)).toEqual(['127.0.0.1:1002']);
    expect(await a.lookUp()).toEqual([]);
  });
});

describe('an answer', () => {
  it('to a simple mDNS client is unicast, repeats the question, and has all records', async () => {
    const cluster = newCluster();
    await using _a = await seeker({ cluster, nodeName: 'web 1', address: address(1001) });
    const socket = createSocket('udp4').bind(0);
    await once(socket, 'listening');
    socket.setMulticastInterface('127.0.0.1');
    const name = `_serf_${cluster}._tcp.local`.toUpperCase();
    const question = { name, type: 'PTR' } as const;
    const answer = once(socket, 'message') as Promise<[Buffer]>;
    socket.send(Buffer.from('junk'), 5353, '224.0.0.251');
    socket.send(encode({ type: 'query', id: 77, questions: [question] }), 5353, '224.0.0.251');
    const [message] = await answer;
    socket.close();
    const service = `_serf_${cluster}._tcp.local`;
    const instance = `web 1.${service}`;
    const { id, type, questions, answers = [] } = decode(message);
    expect({ id, type, questions }).toMatchObject({
      id: 77,
      type: 'response',
      questions: [question],
    });
    const shown = answers.map((one) => [one.type, one.name, 'data' in one ? one.data : '']);
    expect(shown).toEqual([
      ['PTR', service, instance],
      ['SRV', instance, { port: 1001, priority: 10, weight: 1, target: instance }],
      ['A', instance, '127.0.0.1'],
      ['TXT', instance, [Buffer.from(`Serf '${cluster}' cluster`)]],
    ]);
  });

  it('is withheld above the rate limit, and given again in a later second', async () => {
    const cluster = newCluster();
    await using a = await seeker(
      { cluster, address: address(1001) },
      {
        mdnsAnswersMax: 1,
      },
    );
    const socket = createSocket('udp4').bind(0);
    await once(socket, 'listening');
    socket.setMulticastInterface('127.0.0.1');
    let answers = 0;
    socket.on('message', () => (answers += 1));
    const questions = [{ name: `_serf_${cluster}._tcp.local`, type: 'PTR' }] as const;
    const question = encode({ type: 'query', id: 77, questions: [...questions] });
    const askUntil = (goal: string, isDone: () => boolean): Promise<unknown> => {
      const ask = (): boolean => {
        socket.send(question, 5353, '224.0.0.251');
        return isDone();
      };
      return waitFor(ask, { describe: goal, everyMs: 20 });
    };
    await askUntil('a question gets no answer', () => a.mdns.stats.unanswered > 0);
    const before = Math.max(1, answers);
    await askUntil('a later second has an answer', () => answers > before);
    socket.close();
    expect(answers).toBeGreaterThan(1);
  });
});

it('a second agent on the machine can be found too: the port is shared', async () => {
  const cluster = newCluster();
  await using a = await seeker({ cluster, address: address(1001), ipv6: true });
  await using b = await seeker({ cluster, address: address(1002), ipv6: true });
  expect(await a.finds(1)).toEqual(['127.0.0.1:1002']);
  expect(await b.finds(1)).toEqual(['127.0.0.1:1001']);
});

it.each([
  [
    'a cluster name that is too long',
    { cluster: 'x'.repeat(58) },
    'ERR_OPTION',
    /at most 57 bytes/,
  ],
  ['an empty label', { cluster: 'a..b' }, 'ERR_OPTION', /not a valid mDNS name/],
  ['no family at all', { ipv4: false }, 'ERR_OPTION', /leave out -discover/],
  ['an unknown interface', { interface: 'no-such0' }, 'ERR_OPTION', /There are: .*lo/],
])('mDNS says what to do about %s', async (_what, options, code, message) => {
  await expect(seeker({ cluster: 'x', ...options })).rejects.toThrow(
    expect.objectContaining({ code, message: expect.stringMatching(message) as string }),
  );
});
