// @module-tag io

import { describe, expect, it } from 'vitest';

import type { Input } from '../../../src/core/input.ts';
import type { Output } from '../../../src/core/output.ts';
import { sealStream } from '../../../src/wire/stream.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { drivenNodes, exchange, perform, ping, plain, secret } from './driven-nodes.ts';
import type { Node } from './driven-nodes.ts';

describe('a tether that closes during its handshake', () => {
  const { node, network } = drivenNodes();
  const ack = { kind: 'ack', sequence: 1, payload: null, tethers: 1 } as const;
  const acceptTethers = (input: Input): readonly Output[] =>
    input.kind === 'stream-request'
      ? [{ kind: 'stream-reply', stream: input.stream, message: ack, tether: 7 }]
      : [];
  const closing = ({ engine }: Node) => waitFor(() => engine.inputs('tether-closed')[0]);
  const quiet = { data: () => undefined, ended: () => undefined, closed: () => undefined };

  it('gets a close notice from a thread that ends before it has read the ack', async () => {
    const [a, b] = [await node(), await node()];
    b.engine.react = (input) => {
      if (input.kind === 'stream-request') a.driver.announceClose();
      return acceptTethers(input);
    };
    perform(a, [exchange(b.address, { tether: 1 })]);
    await waitFor(() => a.engine.inputs('exchange-replied').length === 1);
    await a.driver.close();
    expect(await closing(b)).toMatchObject({ tether: 7, hasParted: true });
  });

  it('does not count a reset as a clean close', async () => {
    const b = await node();
    b.engine.react = acceptTethers;
    const connection = network().transport().dial(b.address, quiet);
    connection.write(sealStream(ping(1), { security: plain, compression: false, isDialer: true }));
    await waitFor(() => b.engine.inputs('stream-request').length === 1);
    connection.destroy();
    expect(await closing(b)).toMatchObject({ hasParted: false, isClean: false });
  });

  const cases = [plain, { ...secret(1), label: 'blue' }].flatMap((security) =>
    [false, true].flatMap((compression) =>
      [false, true].map((hasParted) => ({ security, compression, hasParted })),
    ),
  );

  it.each(cases)('counts a close notice in the same chunk as the ping (%#)', async (how) => {
    const b = await node(how);
    b.engine.react = acceptTethers;
    const connection = network().transport().dial(b.address, quiet);
    const request = sealStream(ping(1), { ...how, isDialer: true });
    connection.write(Uint8Array.of(...request, ...(how.hasParted ? [0] : [])));
    connection.end();
    expect(await closing(b)).toMatchObject({ tether: 7, hasParted: how.hasParted, isClean: true });
  });

  it.each(cases)('counts a close notice in the same chunk as the ack (%#)', async (how) => {
    const a = await node(how);
    const reply = sealStream(ack, { ...how, isDialer: false });
    const to = await network()
      .transport()
      .open(
        { ip: '10.0.0.2', port: 0 },
        {
          packet: () => undefined,
          accepted: (connection) => ({
            ...quiet,
            data: () => {
              connection.write(Uint8Array.of(...reply, ...(how.hasParted ? [0] : [])));
              connection.end();
            },
          }),
        },
      );
    perform(a, [exchange(to, { tether: 1 })]);
    expect(await closing(a)).toMatchObject({ tether: 1, hasParted: how.hasParted });
  });
});
