/** Events and members for tests of what an agent does with them, and a log that is kept. */

import type { Member } from '../../../src/model/members/member.ts';
import { ownVersions } from '../../../src/model/members/versions.ts';
import type { NodeLogger } from '../../../src/node/logger.ts';
import type { AgentEvent } from '../../../src/ports/rpc/backend.ts';

export function memberOf(options: {
  readonly name: string;
  readonly ip?: string;
  readonly tags?: Readonly<Record<string, string>>;
}): Member {
  return {
    name: options.name,
    ip: options.ip ?? '127.0.0.1',
    port: 7946,
    tags: new Map(Object.entries(options.tags ?? {})),
    status: 'alive',
    nodeState: 'alive',
    memberState: 'alive',
    incarnation: 1,
    statusTime: 1,
    versions: ownVersions,
    nodeStateSince: 0,
    goneSince: undefined,
    meta: new Uint8Array(),
  };
}

export function userEventOf(options: {
  readonly name: string;
  readonly payload?: string;
}): Extract<AgentEvent, { kind: 'user' }> {
  const payload = Buffer.from(options.payload ?? '');
  return { kind: 'user', name: options.name, payload, time: 1, coalesce: true };
}

export function queryOf(options: {
  readonly name: string;
  readonly payload?: string;
  readonly time?: number;
  readonly respond?: (payload: Uint8Array) => Promise<void>;
}): Extract<AgentEvent, { kind: 'query' }> {
  return {
    kind: 'query',
    name: options.name,
    payload: Buffer.from(options.payload ?? ''),
    time: options.time ?? 1,
    deadlineAt: 0,
    respond: options.respond ?? (() => Promise.resolve()),
  };
}

/** Keeps lines as `level text`. */
export class KeptLog {
  readonly lines: string[] = [];
  readonly logger: NodeLogger;

  constructor() {
    const keep =
      (level: string) =>
      (_fields: object, text: string): void => {
        this.lines.push(`${level} ${text}`);
      };
    this.logger = {
      debug: keep('debug'),
      info: keep('info'),
      warn: keep('warn'),
      error: keep('error'),
    };
  }
}
