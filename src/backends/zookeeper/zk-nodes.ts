/** Functions that read or change a single znode (a node in ZooKeeper's tree). A missing znode is not an error. */

import { FolkmootError } from '../../model/error.ts';
import type { JuteReader } from './jute.ts';
import { errors, ZkError } from './zk-connection.ts';
import type { ZkConnection } from './zk-connection.ts';

interface Stat {
  readonly version: number;
  readonly changedAt: number;
  readonly owner: bigint;
}

export interface ZkNode extends Stat {
  readonly data: string;
}

const checkAccess = 'Check the user, the password, and the access control lists of the paths.';

export const teamsRecipe = '"Teams that share ZooKeeper" in docs/reference/BACKENDS.md';

/** The error codes that a retry cannot fix, each with advice for the user. */
const remedies: ReadonlyMap<number, string> = new Map([
  [errors.unimplemented, 'The server must be ZooKeeper 3.6 or later.'],
  [errors.badArguments, "Check the paths and the service's name, which cannot be '.' or '..'."],
  [
    errors.noAuth,
    `${checkAccess} A service or a base path belongs to the user that has created it. For several users, follow ${teamsRecipe}. After a change of password, also give previousPassword.`,
  ],
  [errors.invalidAcl, checkAccess],
  [errors.authFailed, checkAccess],
  [errors.authenticationRequired, checkAccess],
  [errors.noChildrenForEphemerals, "Another client's ephemeral node is in the way of the path."],
  [errors.quotaExceeded, 'Raise the quota of the path.'],
]);

export async function childrenOf(
  connection: ZkConnection,
  path: string,
): Promise<readonly string[]> {
  const reply = await askIfThere(connection, 'getChildren', path);
  return reply?.texts().map((name) => `${path}/${name}`) ?? [];
}

export async function readNode(
  connection: ZkConnection,
  path: string,
): Promise<ZkNode | undefined> {
  const reply = await askIfThere(connection, 'getData', path);
  return reply && { data: reply.text(), ...readStat(reply) };
}

export async function statOf(connection: ZkConnection, path: string): Promise<Stat | undefined> {
  const reply = await askIfThere(connection, 'exists', path);
  return reply && readStat(reply);
}

/** Sends a read request without setting a watch. Returns `undefined` if the znode does not exist. */
async function askIfThere(
  connection: ZkConnection,
  operation: 'getChildren' | 'getData' | 'exists',
  path: string,
): Promise<JuteReader | undefined> {
  try {
    return await connection.ask(operation, (body) => body.text(path).flag(false));
  } catch (error) {
    if (isError(error, errors.noNode)) return undefined;
    throw error;
  }
}

/** Deletes a znode if it exists and has the given version. Version -1 matches any version. */
export async function deleteNode(
  connection: ZkConnection,
  path: string,
  version = -1,
): Promise<void> {
  try {
    await connection.ask('delete', (body) => body.text(path).int(version));
  } catch (error) {
    if (!isError(error, errors.noNode) && !isError(error, errors.badVersion)) throw error;
  }
}

function readStat(reply: JuteReader): Stat {
  reply.long();
  const changedAt = Number(reply.long());
  reply.long();
  reply.long();
  const version = reply.int();
  reply.int();
  reply.int();
  return { version, changedAt, owner: reply.long() };
}

export function isError(error: unknown, code: number): boolean {
  return error instanceof ZkError && error.code === code;
}

/** Runs `ask`. Converts permanent ZooKeeper errors to `ERR_BACKEND`, and rethrows other errors unchanged. */
export async function request<T>(name: string, ask: () => Promise<T>): Promise<T> {
  try {
    return await ask();
  } catch (error) {
    if (!(error instanceof ZkError) || !remedies.has(error.code)) throw error;
    const reason = error.message;
    const remedy = remedies.get(error.code);
    const details = { server: 'ZooKeeper', request: name, reason };
    const message = `ZooKeeper refused ${name}: ${reason}. ${remedy}`;
    throw new FolkmootError('ERR_BACKEND', message, details, { cause: error });
  }
}
