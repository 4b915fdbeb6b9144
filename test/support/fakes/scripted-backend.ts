/** A backend that answers what it is told to, and remembers what it was asked. */

import { Subject, from } from 'rxjs';
import type { Observable } from 'rxjs';

import type { Coordinate } from '../../../src/coordinates/coordinate.ts';
import { ipFromBytes } from '../../../src/model/addresses/address.ts';
import type { Member, MemberState } from '../../../src/model/members/member.ts';
import type { BackendKeyReport } from '../../../src/ports/rpc/answers.ts';
import type {
  AgentEvent,
  BackendAnswer,
  BackendQuery,
  RpcBackend,
} from '../../../src/ports/rpc/backend.ts';
import type { RpcMember } from '../../../src/ports/rpc/protocol.ts';

const noKeys: BackendKeyReport = {
  error: '',
  messages: new Map(),
  keys: null,
  nodes: 0,
  errors: 0,
  responses: 0,
};

/** A member as an agent would report it. */
export function scriptedMember(member: RpcMember): Member {
  return {
    name: member.Name,
    ip: ipFromBytes(member.Addr ?? new Uint8Array(0)) ?? '',
    port: member.Port,
    tags: member.Tags ?? new Map(),
    status: 'alive',
    nodeState: 'alive',
    memberState: member.Status as MemberState,
    incarnation: 1,
    statusTime: 1,
    versions: {
      protocolMin: member.ProtocolMin,
      protocolMax: member.ProtocolMax,
      protocolCurrent: member.ProtocolCur,
      delegateMin: member.DelegateMin,
      delegateMax: member.DelegateMax,
      delegateCurrent: member.DelegateCur,
    },
    nodeStateSince: 0,
    goneSince: undefined,
    meta: new Uint8Array(0),
  };
}

/** A member of a name, in a status, with tags. */
export function namedMember(
  name: string,
  status: MemberState = 'alive',
  tags: Readonly<Record<string, string>> = {},
): Member {
  const versions = {
    ProtocolMin: 1,
    ProtocolMax: 5,
    ProtocolCur: 2,
    DelegateMin: 2,
    DelegateMax: 5,
  };
  return scriptedMember({
    Name: name,
    Addr: Uint8Array.of(127, 0, 0, 1),
    Port: 7946,
    Tags: new Map(Object.entries(tags)),
    Status: status,
    ...versions,
    DelegateCur: 5,
  });
}

export class ScriptedBackend implements RpcBackend {
  revision = 1;
  memberList: readonly Member[] = [];
  joined = 0;
  keyReport: BackendKeyReport = noKeys;
  statSections: ReadonlyMap<string, ReadonlyMap<string, string>> = new Map();
  place: Coordinate | undefined;
  /** What comes of queries; by default they are over at once. */
  answer$: Observable<BackendAnswer> = from([]);
  line$: Observable<string> = new Subject();
  /** What the next command that may fail is refused with, once. */
  refusal: string | undefined;
  readonly event$ = new Subject<AgentEvent>();
  /** What was asked, in order. */
  readonly asked: string[] = [];
  queried: BackendQuery | undefined;

  members(): Iterable<Member> {
    return this.memberList;
  }

  async join(addresses: readonly string[], replay: boolean): Promise<number> {
    this.#ask(`join ${addresses.join(' ')} ${replay}`);
    return this.joined;
  }

  async leave(): Promise<void> {
    this.#ask('leave');
  }

  shutdown(): void {
    this.asked.push('shutdown');
  }

  async forceLeave(name: string, prune: boolean): Promise<void> {
    this.#ask(`force-leave ${name} ${prune}`);
  }

  async updateTags(set: ReadonlyMap<string, string>, remove: readonly string[]): Promise<void> {
    this.#ask(`tags ${JSON.stringify([...set])} ${JSON.stringify(remove)}`);
  }

  async emit(name: string, payload: Uint8Array, coalesce: boolean): Promise<void> {
    this.#ask(`event ${name} ${payload.length} ${coalesce}`);
  }

  async query(query: BackendQuery): Promise<Observable<BackendAnswer>> {
    this.queried = query;
    this.#ask(`query ${query.name}`);
    return this.answer$;
  }

  async keys(operation: string, key: string): Promise<BackendKeyReport> {
    this.#ask(`${operation} ${key}`);
    return this.keyReport;
  }

  async stats(): Promise<ReadonlyMap<string, ReadonlyMap<string, string>>> {
    this.#ask('stats');
    return this.statSections;
  }

  async coordinate(name: string): Promise<Coordinate | undefined> {
    this.#ask(`coordinate ${name}`);
    return this.place;
  }

  monitor(): Observable<string> {
    return this.line$;
  }

  #ask(what: string): void {
    this.asked.push(what);
    const { refusal } = this;
    this.refusal = undefined;
    if (refusal !== undefined) throw new Error(refusal);
  }
}
