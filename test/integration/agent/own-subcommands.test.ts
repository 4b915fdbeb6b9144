/** The subcommands that only Folkmoot agents know, against Folkmoot agents as processes. */
// @module-tag long

import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect } from 'node:net';

import { lastValueFrom } from 'rxjs';
import { describe, expect, it } from 'vitest';

import { Resources } from '../../support/processes/resources.ts';
import { loopbackName } from '../../support/machine/host.ts';
import { startFolkmootAgent } from '../../support/agents/folkmoot-agent.ts';
import type { FolkmootAgent } from '../../support/agents/folkmoot-agent.ts';
import { RunningSubcommand } from '../../support/commands/running-subcommand.ts';
import { waitFor } from '../../support/results/wait-for.ts';

function begin(agent: FolkmootAgent, line: string): RunningSubcommand {
  return new RunningSubcommand(line.split(' '), { FOLKMOOT_RPC_ADDR: agent.rpcAddress });
}

function run(agent: FolkmootAgent, line: string) {
  return begin(agent, line).end();
}

describe.concurrent('the registry on the command line', () => {
  it('offers a service, shows it at another agent as it comes and goes, and resolves it', async () => {
    await using resources = new Resources();
    const a = resources.add(await startFolkmootAgent({ name: 'a', flags: ['-registry'] }));
    const b = resources.add(
      await startFolkmootAgent({ name: 'b', flags: ['-registry', `-join=${a.address}`] }),
    );
    const watching = begin(b, 'watch api');
    const registered = await run(a, 'register -service api -port 8080 -tag v2 -meta x=1 -zone z');
    expect(registered).toEqual({
      exitCode: 0,
      out: "Registered service 'api' with the id 'api'.\n",
      err: '',
    });
    const line = '127.0.0.1:8080 node=a id=api passing zone=z tags=v2\n';
    await waitFor(() => watching.out === `+ ${line}`, { describe: 'it is shown' });
    expect((await run(b, 'services')).out).toBe('api  1/1  v2\n');
    expect((await run(b, 'resolve -tag v2 -near _agent api')).out).toBe('127.0.0.1:8080\n');
    const { out } = await run(b, 'resolve -format=json api');
    expect(JSON.parse(out)).toMatchObject([{ node: 'a', meta: { x: '1' }, zone: 'z' }]);
    expect((await run(a, 'deregister api')).out).toBe("Deregistered 'api' of service 'api'.\n");
    await waitFor(() => watching.out === `+ ${line}- ${line}`, { describe: 'it is gone' });
    watching.interrupt();
    expect((await watching.end()).exitCode).toBe(0);
    expect(await run(b, 'resolve api')).toMatchObject({
      exitCode: 1,
      out: '',
      err: expect.stringContaining("No instance of 'api'"),
    });
  });

  it('accepts the reports of a TTL check, and says which checks a client may not register', async () => {
    await using a = await startFolkmootAgent({ name: 'a', flags: ['-registry'] });
    await run(a, 'register -service batch -port 9 -ttl 1m');
    for (const [line, err] of [
      ['resolve batch', "No instance of 'batch' can be used now (-all shows the others).\n"],
      ['resolve BATCH', "No instance of 'BATCH' can be used now (-all shows the others).\n"],
      ['resolve -all -tag v9 batch', "No instance of 'batch' matches.\n"],
      ['resolve bacth', "No instance of 'bacth' is known. Did you mean 'batch'?\n"],
    ] as const) {
      expect(await run(a, line)).toEqual({ exitCode: 1, out: '', err });
    }
    expect((await run(a, 'report batch')).exitCode).toBe(0);
    expect((await run(a, 'resolve batch')).out).toBe('127.0.0.1:9\n');
    expect((await run(a, 'deregister nix')).err).toContain('There are: batch.');
    const body = { service: 'x', port: 1, checks: [{ tcp: true, script: ['touch', 'x'] }] };
    const refused = a.rpc((client) => client.ask('folkmoot-register', body));
    await expect(refused).rejects.toThrow(/not to run commands/);
  });

  it('takes a wide record, and names the key of a limit that refuses one', async () => {
    const config = { registry: true, registry_tags_max: 1 };
    await using a = await startFolkmootAgent({ name: 'a', config });
    await run(a, 'register -service Node_Exporter -warning-weight 0 -tagged-address wan=[::1]:80');
    expect((await run(a, 'resolve node_exporter')).out).toBe('127.0.0.1\n');
    const resolved = a.rpc((client) =>
      client.ask('folkmoot-resolve', { service: 'NODE_EXPORTER' }),
    );
    const taggedAddresses = { wan: { address: '::1', port: 80 } };
    expect(await resolved).toMatchObject([
      { service: 'Node_Exporter', warningWeight: 0, taggedAddresses },
    ]);
    expect((await run(a, 'register -service api -tag a -tag b')).err).toContain(
      'The limit registry_tags_max is 1',
    );
  });

  it('names the key that limits a response, an event and a query', async () => {
    await using a = await startFolkmootAgent({ flags: ['-event-handler=query:big=seq 1000'] });
    const large = new Uint8Array(1_100);
    await a.rpc(async (client) => {
      await expect(client.emit('e', large)).rejects.toThrow('user_event_size_limit');
      await expect(lastValueFrom(client.query('q', large))).rejects.toThrow('query_size_limit');
      client.query('big').subscribe();
      await a.says('raise query_response_size_limit');
    });
  });

  it('says how to turn a registry on that is off', async () => {
    await using a = await startFolkmootAgent();
    const { exitCode, err } = await run(a, 'services');
    expect(exitCode).toBe(1);
    expect(err).toContain('folkmoot agent -registry');
  });
});

it('an agent reports what it refused by reason, beside the statistics of Serf’s agent', async () => {
  await using a = await startFolkmootAgent({
    name: 'a',
    flags: ['-discover=x', `-mdns-iface=${loopbackName}`],
  });
  const socket = createSocket('udp4').bind(0);
  await once(socket, 'listening');
  socket.setMulticastInterface('127.0.0.1');
  const stranger = connect(Number(a.rpcAddress.split(':').at(-1)), '127.0.0.1');
  // A number is no header.
  stranger.write(Buffer.of(1));
  await once(stranger, 'close');
  await waitFor(
    async () => {
      socket.send(Buffer.of(99), Number(a.address.split(':').at(-1)), '127.0.0.1');
      socket.send(Buffer.from('junk'), 5353, '224.0.0.251');
      const { out } = await run(a, 'info -refused -format=json');
      const { unreadable, rpc, mdns } = JSON.parse(out) as Record<string, Record<string, string>>;
      return [unreadable?.['unknown-type'], rpc?.['refused'], mdns?.['unreadable']].every(
        (count) => Number(count) > 0,
      );
    },
    { describe: 'all three are counted' },
  );
  socket.close();
  expect((await run(a, 'info -refused')).out).toMatch(/^disbelieved:\nmdns:\n\tunanswered = 0\n/);
  expect((await run(a, 'info')).out).not.toContain('unreadable');
});

describe.concurrent('an agent’s view of other members', () => {
  it('explains a member’s status, and fails for an unknown member', async () => {
    await using resources = new Resources();
    const a = resources.add(await startFolkmootAgent({ name: 'a' }));
    resources.add(await startFolkmootAgent({ name: 'b', flags: [`-join=${a.address}`] }));
    // It may have answered the one that joined before it took in what that one said.
    await waitFor(async () => (await run(a, 'why b')).out.startsWith('b is alive, as a sees it'), {
      describe: 'a knows b',
    });
    const { out } = await run(a, 'why -format=json b');
    expect(JSON.parse(out)).toMatchObject({ status: 'alive', chain: [{}] });
    expect((await run(a, 'why nobody')).exitCode).toBe(1);
  });
});
