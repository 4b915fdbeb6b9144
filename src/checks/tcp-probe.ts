/** Runs TCP checks. A check passes if it can connect. With TLS, the certificate must also be valid. */

import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { connect as tlsConnect } from 'node:tls';

import type { CheckOutcome } from '../machines/check-machine.ts';
import type { CheckProbe } from './check-spec.ts';
import { Closer } from './closer.ts';
import { lookUpUntil } from './look-up.ts';
import { critical } from './outcome.ts';
import { tlsOptions } from './tls-options.ts';

type TcpProbe = Extract<CheckProbe, { kind: 'tcp' }>;

export async function runTcpProbe(
  probe: TcpProbe,
  signal: AbortSignal,
  closer = new Closer(),
): Promise<CheckOutcome> {
  const { host, port, tls } = probe;
  const what = `TCP connect ${host}:${port}`;
  try {
    closer.close(await opened(probe, signal));
    return { status: 'passing', output: `${what}: connected${tls === undefined ? '' : ' (TLS)'}` };
  } catch (error) {
    return critical(what, error);
  }
}

function opened({ host, port, tls }: TcpProbe, signal: AbortSignal): Promise<Socket> {
  return new Promise((resolve, reject) => {
    signal.throwIfAborted();
    const isTls = tls !== undefined;
    const target = { host, port, lookup: lookUpUntil(signal) };
    const socket: Socket = isTls
      ? tlsConnect({ ...target, ...tlsOptions(tls, host) })
      : connect(target);
    socket.unref();
    const abort = (): void => void socket.destroy(signal.reason as Error);
    signal.addEventListener('abort', abort, { once: true });
    socket.once(isTls ? 'secureConnect' : 'connect', () => {
      signal.removeEventListener('abort', abort);
      resolve(socket);
    });
    socket.once('error', reject);
    socket.once('close', () => {
      signal.removeEventListener('abort', abort);
      reject(new Error('closed before it was open'));
    });
  });
}
