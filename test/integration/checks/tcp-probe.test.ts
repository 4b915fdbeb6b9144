import { createServer } from 'node:net';
import { createServer as createTlsServer } from 'node:tls';
import { describe, expect, it } from 'vitest';
import { runTcpProbe } from '../../../src/checks/tcp-probe.ts';
import { certificates } from '../../support/tls/certificates.ts';
import { freePort } from '../../support/machine/ports.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { listening } from '../../support/network/listening.ts';

const signal = new AbortController().signal;
const at = (port: number) => ({ kind: 'tcp', host: '127.0.0.1', port }) as const;

describe('a TCP check', () => {
  it('passes where a connection can be opened, and closes it', async () => {
    let closed = 0;
    await using server = await listening(createServer((socket) => socket.resume().on('close', () => (closed += 1)))); // prettier-ignore
    expect(await runTcpProbe(at(server.port), signal)).toEqual({
      status: 'passing',
      output: `TCP connect 127.0.0.1:${server.port}: connected`,
    });
    await waitFor(() => closed === 1, { describe: 'the connection is closed', everyMs: 10 });
  });

  it('is critical where the connection is refused', async () => {
    const port = await freePort('127.0.0.1');
    const outcome = await runTcpProbe(at(port), signal);
    expect(outcome.status).toBe('critical');
    expect(outcome.output).toContain('ECONNREFUSED');
  });

  it('is critical for a host that does not exist', async () => {
    const probe = { kind: 'tcp', host: 'no-such-host.invalid', port: 80 } as const;
    expect((await runTcpProbe(probe, signal)).status).toBe('critical');
  });

  it('ends when it is aborted', async () => {
    // TLS with a server that says nothing: connected, and never open.
    const controller = new AbortController();
    const silent = createServer(() => controller.abort(new Error('enough')));
    await using server = await listening(silent);
    const outcome = await runTcpProbe({ ...at(server.port), tls: {} }, controller.signal);
    expect(outcome).toMatchObject({ status: 'critical' });
    expect(outcome.output).toContain('enough');
    expect((await runTcpProbe(at(server.port), controller.signal)).output).toContain('enough');
  });

  it('over TLS passes once the certificate is accepted', async () => {
    await using server = await listening(createTlsServer(certificates.server));
    const trusting = { ...at(server.port), tls: { ca: certificates.ca } };
    expect(await runTcpProbe(trusting, signal)).toMatchObject({ status: 'passing' });
    const outcome = await runTcpProbe({ ...at(server.port), tls: {} }, signal);
    expect(outcome.status).toBe('critical');
    expect(outcome.output).toContain('unable to verify');
  });

  it('over TLS is critical if the server hangs up', async () => {
    await using server = await listening(createServer((socket) => socket.destroy()));
    expect((await runTcpProbe({ ...at(server.port), tls: {} }, signal)).status).toBe('critical');
  });
});
