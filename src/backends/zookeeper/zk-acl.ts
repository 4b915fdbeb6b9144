/**
 * The access control lists (ACLs) of Folkmoot's znodes. The right to create or delete a znode belongs to its parent. Digest
 * login accepts any password, so only an ACL that names a user can tell that user from a stranger.
 */

import { createHash } from 'node:crypto';

import type { Login } from '../settings/access-options.ts';
import type { JuteWriter } from './jute.ts';
import { errors } from './zk-connection.ts';
import type { ZkConnection } from './zk-connection.ts';
import { isError } from './zk-nodes.ts';

type Acl = readonly {
  readonly permissions: number;
  readonly scheme: string;
  readonly id: string;
}[];

const [read, all] = [1, 31];
const anyone = { scheme: 'world', id: 'anyone' };
const creator = { permissions: all, scheme: 'auth', id: '' };

export const openAcl: Acl = [{ ...anyone, permissions: all }];
export const ownAcl: Acl = [creator, { ...anyone, permissions: read }];

/** Whether a client without a password may do more than read a znode. */
export async function isOpenToAll(connection: ZkConnection, path: string): Promise<boolean> {
  return (await readAcl(connection, path)).some(
    ({ scheme, permissions }) => scheme === anyone.scheme && (permissions & ~read) !== 0,
  );
}

/**
 * Gives `login` the permissions that `previous` has on a znode, because ZooKeeper takes each password for another
 * user. `previous` keeps them for the processes that still use it. Still older passwords lose them.
 */
export async function handOver(
  connection: ZkConnection,
  path: string,
  login: Login,
  previous: Login,
): Promise<void> {
  const acl = await readAcl(connection, path);
  const granted = acl.find(({ id }) => id === digestOf(previous));
  if (granted === undefined || acl.some(({ id }) => id === digestOf(login))) return;
  const others = acl.filter(
    ({ scheme, id }) => scheme !== 'digest' || !id.startsWith(`${previous.user}:`),
  );
  const next = [...others, granted, { ...granted, id: digestOf(login) }];
  await connection
    .ask('setAcl', (body) => writeAcl(body.text(path), next).int(-1))
    .catch(unlessOutOfReach);
}

export function writeAcl(body: JuteWriter, acl: Acl): JuteWriter {
  body.int(acl.length);
  for (const { permissions, scheme, id } of acl) body.int(permissions).text(scheme).text(id);
  return body;
}

async function readAcl(connection: ZkConnection, path: string): Promise<Acl> {
  const reply = await connection.ask('getAcl', (body) => body.text(path)).catch(unlessOutOfReach);
  if (reply === undefined) return [];
  return Array.from({ length: reply.int() }, () => ({
    permissions: reply.int(),
    scheme: reply.text(),
    id: reply.text(),
  }));
}

function unlessOutOfReach(error: unknown): undefined {
  if (!isError(error, errors.noNode) && !isError(error, errors.noAuth)) throw error;
}

/** The id of a login in an ACL, with ZooKeeper's default algorithm. */
function digestOf({ user, password }: Login): string {
  return `${user}:${createHash('sha1').update(`${user}:${password}`).digest('base64')}`;
}
