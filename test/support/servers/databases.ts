/** Real PostgreSQL and Redis servers on loopback, each in a temporary folder. */

import { execFile } from 'node:child_process';
import { chownSync, existsSync, readdirSync, realpathSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';

import { certificates } from '../tls/certificates.ts';
import { Child } from '../processes/child.ts';
import { freePort } from '../machine/ports.ts';
import { findProgram } from '../machine/programs.ts';
import { makeFolder, removeFolder } from '../machine/temporary-folder.ts';
import { waitFor } from '../results/wait-for.ts';

const ip = '127.0.0.1';

/** PostgreSQL refuses to run as root, so root runs it as the user `nobody`. */
const nobody = process.getuid?.() === 0 ? 65_534 : undefined;
const setpriv = findProgram('setpriv');

export const redisProgram = findProgram('redis-server');
export const postgresFolder = nobody === undefined || setpriv ? findPostgres() : undefined;

export interface Database extends AsyncDisposable {
  readonly port: number;
  /** Ends the server without a clean shutdown. */
  crash(): Promise<void>;
}

export async function startRedis(isTls = false): Promise<Database> {
  const [port, folder] = [await freePort(ip), makeFolder()];
  const args = ['--bind', ip, '--port', `${isTls ? 0 : port}`, '--dir', folder, '--save', ''];
  if (isTls) {
    writeCertificate(folder);
    args.push('--tls-port', `${port}`, '--tls-auth-clients', 'no');
    args.push(
      '--tls-cert-file',
      join(folder, 'server.crt'),
      '--tls-key-file',
      join(folder, 'server.key'),
    );
  }
  const child = new Child({ command: redisProgram ?? '', args });
  return started(child, { port, folder, ready: 'Ready to accept connections', signal: 'SIGKILL' });
}

/** The user `postgres` needs no password. Clients may use TLS. */
export async function startPostgres(): Promise<Database> {
  const [port, folder] = [await freePort(ip), makeFolder()];
  if (nobody !== undefined) chownSync(folder, nobody, nobody);
  const prefix =
    nobody === undefined
      ? []
      : [setpriv ?? '', `--reuid=${nobody}`, `--regid=${nobody}`, '--clear-groups'];
  const program = (name: string): string => join(postgresFolder ?? '', name);
  const init = ['-D', folder, '-U', 'postgres', '--auth=trust', '--locale=C', '--no-sync'];
  const [command = '', ...rest] = [...prefix, program('initdb'), ...init];
  await promisify(execFile)(command, rest, { cwd: folder });
  const args = ['-D', folder, '-h', ip, '-p', `${port}`, '-k', folder, '-c', 'fsync=off'];
  args.push('-c', 'ssl=on');
  writeCertificate(folder, nobody);
  const child = new Child({ prefix, command: program('postgres'), args });
  // SIGKILL would leave the server's other processes and its shared memory behind.
  return started(child, { port, folder, ready: 'ready to accept connections', signal: 'SIGQUIT' });
}

/** Writes the certificate for `localhost` that the tests' certificate authority has signed. */
function writeCertificate(folder: string, owner?: number): void {
  const { cert, key } = certificates.server;
  for (const [name, pem] of Object.entries({ 'server.crt': cert, 'server.key': key })) {
    writeFileSync(join(folder, name), pem, { mode: 0o600 });
    if (owner !== undefined) chownSync(join(folder, name), owner, owner);
  }
}

async function started(
  child: Child,
  server: { port: number; folder: string; ready: string; signal: NodeJS.Signals },
): Promise<Database> {
  await waitFor(() => child.text().includes(server.ready) || child.hasEnded, {
    deadlineMs: 60_000,
  });
  if (child.hasEnded) throw new Error(`The database did not start:\n${child.text()}`);
  const crash = async (): Promise<void> => {
    child.signal(server.signal);
    await child.ended;
    await removeFolder(server.folder);
  };
  return { port: server.port, crash, [Symbol.asyncDispose]: crash };
}

/** Debian keeps the server's programs off the path, in one folder for each version. */
function findPostgres(): string | undefined {
  const onPath = findProgram('initdb');
  const debian = '/usr/lib/postgresql';
  const versions = existsSync(debian) ? readdirSync(debian) : [];
  return [
    ...versions.map((version) => join(debian, version, 'bin')),
    ...(onPath === undefined ? [] : [dirname(realpathSync(onPath))]),
  ].find((folder) => ['initdb', 'postgres'].every((name) => existsSync(join(folder, name))));
}
