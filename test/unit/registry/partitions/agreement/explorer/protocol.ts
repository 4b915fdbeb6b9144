/**
 * The protocol without the record: a graph whose edges say how they move or delete data. Each kind of step has its function.
 */

import type {
  Ballot,
  Group,
  Member,
  Row,
} from '../../../../../../src/registry/partitions/agreement/agreement.ts';
import { DiskStates } from './disk-states.ts';
import type { Heard } from './disk-states.ts';
import type { Scenario } from './scenarios.ts';
import type { Shipped } from './shipped.ts';
import { subsetsOf, Table } from './tables.ts';

/** The numbers are ids in the tables of `Protocol`. */
interface Disk {
  /** `undefined` unless the disk runs. */
  readonly self: Member | undefined;
  /** Its `DiskState`, in memory and in the note. */
  readonly now: number;
  readonly saved: number;
  /** The list of all rows that it has published. */
  readonly past: number;
}

interface State {
  readonly disks: readonly Disk[];
  readonly faultsLeft: number;
}

export interface Edge {
  readonly kind:
    | 'learns'
    | 'promises'
    | 'acquires'
    | 'starts'
    | 'joins'
    | 'restores'
    | 'syncs'
    | 'unfences'
    | 'votes'
    | 'fails';
  readonly label: string;
  readonly disk: number;
  /** The next state. */
  readonly to: number;
  /** Whether the disk loses its data. */
  readonly clears?: boolean | undefined;
  /** The disks `into` get what any of the disks `from` has. Both have a bit for each disk. */
  readonly from: number;
  readonly into: number;
  /** Set if a restore begins while most copies are lost: the disks with the other copies. */
  readonly survivors?: number | undefined;
}

/** A step of one disk, with the fields of it that change. */
interface Move
  extends Pick<Edge, 'kind' | 'clears' | 'survivors'>, Partial<Pick<Edge, 'from' | 'into'>> {
  readonly detail?: string;
  readonly change: Partial<Disk>;
  /** The unused disk that takes over the node. */
  readonly heir?: number;
}

/** A running disk in one state. */
interface Turn extends Disk, State {
  readonly self: Member;
  readonly at: number;
  readonly name: string;
  readonly row: Row;
}

export const bitOf = (disk: number): number => 1 << disk;
const bitsOf = (disks: readonly number[]): number =>
  disks.reduce((bits, disk) => bits | bitOf(disk), 0);
const memberOf = (word: string): Member =>
  word[0] === '?' ? `${word[1]}@` : `${word[0]}@${word[2] ?? word[0]!.toLowerCase()}`;
const groupOf = (text: string): Group => text.split(' ').map(memberOf).sort();

export class Protocol {
  readonly firstReplicas: readonly number[];
  readonly #shipped: Shipped;
  readonly #scenario: Scenario;
  readonly #names: readonly string[];
  readonly #ballots: readonly (Ballot & { readonly epoch: number })[];
  readonly #diskStates: DiskStates;
  readonly #pasts = new Table<readonly number[]>();
  readonly #states = new Table<State>();
  readonly #heard = new Map<string, Heard>();

  /** The first state has the id 0. */
  constructor(shipped: Shipped, scenario: Scenario) {
    const { unknownRow, replicasOf } = shipped;
    const { epoch = 1, isNew, namesakes = '', faults = 0 } = scenario;
    const group = groupOf(scenario.group);
    this.#shipped = shipped;
    this.#scenario = scenario;
    this.#names = scenario.disks.split('');
    this.#diskStates = new DiskStates(shipped, this.#names);
    this.#ballots = scenario.ballots.map(([at, round, next]) => ({
      epoch: at,
      round,
      next: groupOf(next),
    }));
    this.firstReplicas = replicasOf(group).map((member) => this.#indexOf(member));
    const disks = this.#names.map((name, at): Disk => {
      const isUnused = name !== name.toLowerCase();
      const copy = this.firstReplicas.includes(at) && !isNew ? 'whole' : 'none';
      const now = this.#diskStates.idOf({
        row: isUnused ? unknownRow : { ...unknownRow, epoch, group, copy },
      });
      const runs = !isUnused || namesakes.includes(name);
      return {
        self: runs ? memberOf(name) : undefined,
        now,
        saved: now,
        past: this.#pasts.idOf(runs ? [now] : []),
      };
    });
    this.#stateIdOf({ disks, faultsLeft: faults });
  }

  diskAt(state: number, at: number): Disk {
    return this.#states.get(state).disks[at]!;
  }

  rowOf(diskState: number): Row {
    return this.#diskStates.get(diskState).row;
  }

  /** Whether two disks have ever known different groups for one epoch. */
  isForked(state: number): boolean {
    const groups = new Map<number, string>();
    return this.#states
      .get(state)
      .disks.flatMap((disk) => this.#publishedBy(disk))
      .some(({ epoch, group }) => groups.getOrInsert(epoch, group.join()) !== group.join());
  }

  edgesOf(id: number): readonly Edge[] {
    const state = this.#states.get(id);
    return state.disks.flatMap(({ self, now, saved, past }, at) => {
      if (self === undefined) return [];
      const turn = {
        ...state,
        self,
        now,
        saved,
        past,
        at,
        name: this.#names[at]!,
        row: this.rowOf(now),
      };
      const heard = this.#heardBy(turn);
      const moves = [
        ...this.#learning(turn, heard),
        ...this.#promising(turn),
        ...this.#acquiring(turn, heard),
        ...this.#restoring(turn),
        ...this.#admitting(turn, heard),
        ...this.#voting(turn, heard),
        ...(state.faultsLeft > 0 ? this.#failing(turn) : []),
      ];
      return moves.map((move) => this.#edgeOf(turn, move));
    });
  }

  #heardBy({ self, now, disks }: Turn): Heard {
    const key = `${self} ${now} ${disks.map(({ past }) => past).join()}`;
    return this.#heard.getOrInsertComputed(key, () =>
      this.#diskStates.hear(
        self,
        now,
        disks.map((disk) => this.#publishedBy(disk)),
      ),
    );
  }

  *#learning(turn: Turn, heard: Heard): Iterable<Move> {
    const wasAcquiring = this.#diskStates.get(turn.now).isAcquiring;
    for (const next of heard.learnt) {
      const { row, isAcquiring } = this.#diskStates.get(next);
      const hasNothing = row.copy === 'none' && turn.row.copy === 'none' && !wasAcquiring;
      // The worst case for a copy that no longer counts is that it is released at once.
      const clears = row.copy !== 'whole' && !hasNothing && !isAcquiring;
      const change = this.#publish(turn, next, !this.#scenario.savesLate);
      yield { kind: 'learns', detail: `${row.epoch}: ${row.group.join()}`, change, clears };
    }
  }

  *#promising(turn: Turn): Iterable<Move> {
    const { hasDisk } = this.#shipped;
    // Nobody can name a disk before it exists.
    const exists = (member: Member): boolean =>
      this.#pasts.get(turn.disks[this.#indexOf(member)]!.past).length > 0;
    for (const ballot of this.#ballots) {
      const isConcerned = hasDisk(turn.row.group, turn.self) || hasDisk(ballot.next, turn.self);
      if (ballot.epoch !== turn.row.epoch || !isConcerned || !ballot.next.every(exists)) continue;
      for (const next of this.#diskStates.after(turn.self, turn.now, { type: 'promise', ballot })) {
        const change = this.#publish(turn, next, this.#scenario.skipsDuty !== 'save a promise');
        yield { kind: 'promises', detail: `${ballot.round}: ${ballot.next.join()}`, change };
      }
    }
  }

  /** Only the source's data at the start counts. So the whole `acquire` is one step, and joining is another. */
  *#acquiring(turn: Turn, heard: Heard): Iterable<Move> {
    const { self, row, now, at } = turn;
    if (row.copy !== 'none' || this.#diskStates.get(now).isAcquiring) return;
    const isNamed = this.#ballots.some(
      ({ epoch, next }) => epoch >= row.epoch && next.includes(self),
    );
    if (!heard.wouldJoin && !(this.#scenario.acquiresEarly && isNamed)) return;
    const sources = this.#shipped.sourcesFor(self, row, this.#holdersFor(turn), []) ?? [];
    for (const next of this.#diskStates.after(self, now, { type: 'acquire-started' })) {
      for (const source of sources) {
        const from = this.#servingFor(turn, [source]);
        if (from === undefined) continue;
        yield {
          kind: 'acquires',
          detail: `from ${source}`,
          change: { now: next },
          from,
          into: bitOf(at),
        };
      }
    }
  }

  /** The registry may list any of the holders, and a disk may believe any report of a loss in its epoch. */
  *#restoring(turn: Turn): Iterable<Move> {
    const { self, row, now, at } = turn;
    if (row.copy !== 'lost' || this.#diskStates.get(now).isAcquiring) return;
    const { replicasOf, majorityOf, sourcesFor } = this.#shipped;
    const replicas = replicasOf(row.group);
    const isLostIn = (other: Row): boolean => other.copy === 'lost' && other.epoch === row.epoch;
    const diskOf = (member: Member): Disk => turn.disks[this.#indexOf(member)]!;
    const reported = replicas.filter((member) => this.#publishedBy(diskOf(member)).some(isLostIn));
    const left = replicas.filter(
      (member) => !reported.includes(member) && !row.missed.includes(member),
    );
    const isMostLost = replicas.length - left.length >= majorityOf(replicas);
    const survivors = isMostLost ? bitsOf(left.map((member) => this.#indexOf(member))) : undefined;
    const choices = subsetsOf(this.#holdersFor(turn)).flatMap((holders) =>
      subsetsOf(reported).map((lost) => sourcesFor(self, row, holders, lost)),
    );
    for (const [text, sources] of new Map(choices.map((choice) => [choice?.join(), choice]))) {
      const from = sources && this.#servingFor(turn, sources);
      if (from === undefined) continue;
      for (const next of this.#diskStates.after(self, now, { type: 'acquire-started' }))
        yield {
          kind: 'acquires',
          detail: `from [${text}]`,
          change: { now: next },
          from,
          into: bitOf(at),
          survivors,
        };
    }
  }

  *#admitting(turn: Turn, heard: Heard): Iterable<Move> {
    const { self, row, now } = turn;
    const kind = row.copy === 'lost' ? 'restores' : 'joins';
    for (const next of heard.admitted) yield { kind, change: this.#publish(turn, next) };
    if (!this.#shipped.mayStart(self, row)) return;
    // The worst case for a member of a first group is that it begins empty.
    for (const started of this.#diskStates.after(self, now, { type: 'acquire-started' }))
      for (const next of this.#diskStates.after(self, started, { type: 'acquired' }))
        yield { kind: 'starts', change: this.#publish(turn, next) };
  }

  /** A fence alone only raises quorums. So it goes up at the last moment: when the `sync` begins, or has ended. */
  *#voting(turn: Turn, heard: Heard): Iterable<Move> {
    const { self, row, now, at } = turn;
    const { hasDisk, replicasOf } = this.#shipped;
    if (!hasDisk(row.group, self) || row.promised === undefined) return;
    const { skips = 0, skipsDuty } = this.#scenario;
    const wanted = replicasOf(row.promised.next);
    const isEnough = (sent: Group | undefined): boolean =>
      sent === undefined || wanted.length - sent.length <= skips;
    const synced = [now, ...heard.fenced].flatMap((id) =>
      this.#diskStates.after(self, id, { type: 'synced' }),
    );
    for (const next of [...synced, ...heard.votedWithoutSync]) {
      if (!isEnough(this.rowOf(next).voted?.sent)) continue;
      yield { kind: 'votes', change: this.#publish(turn, next, skipsDuty !== 'save a vote') };
    }
    for (const next of this.#diskStates.after(self, now, { type: 'unfence' }))
      yield { kind: 'unfences', change: { now: next } };
    for (const { to, next } of heard.syncing) {
      const reached = this.#servingFor(turn, to);
      if (reached === undefined || !isEnough(this.#diskStates.get(next).sending)) continue;
      const into = skipsDuty === 'sync' ? 0 : reached;
      yield {
        kind: 'syncs',
        detail: `to [${to.join()}]`,
        change: { now: next },
        from: bitOf(at),
        into,
      };
    }
  }

  *#failing(turn: Turn): Iterable<Move> {
    const { self, row, now, saved, name } = turn;
    const { crashes, damages = '', renames = {}, wipes = '' } = this.#scenario;
    const lose = (id: number): number =>
      this.#diskStates.after(self, id, { type: 'lose' })[0] ?? id;
    const kind = 'fails';
    if (crashes && now !== saved) {
      // `stored` tells a restarted disk that a copy has been released.
      const back = row.copy === 'whole' ? saved : lose(saved);
      yield { kind, detail: 'by a crash', change: { now: back, saved: back } };
    }
    if (damages.includes(name) && row.copy === 'whole')
      yield { kind, detail: 'by a bad copy', change: this.#publish(turn, lose(now)), clears: true };
    if (renames[name] && self === memberOf(name))
      yield {
        kind,
        detail: 'by a new name',
        change: { self: `${name}@${renames[name]}`, now: saved },
      };
    if (wipes.includes(name)) {
      const gone = this.#diskStates.idOf({ row: this.#shipped.unknownRow });
      const heir = this.#names.indexOf(name.toUpperCase());
      yield {
        kind,
        detail: 'by a wipe',
        change: { self: undefined, now: gone, saved: gone },
        clears: true,
        heir,
      };
    }
  }

  /** The members as which the registry may list the disks, including those that have gone. */
  #holdersFor({ disks }: Turn): Group {
    return disks.flatMap(({ self, past }, at) =>
      this.#pasts.get(past).length > 0 ? [self ?? memberOf(this.#names[at]!)] : [],
    );
  }

  /** The disks that take the calls to these members; `undefined` if one refuses. An heir has the address of its node. */
  #servingFor({ disks }: Turn, members: Group): number | undefined {
    const serving = members.map((member) => {
      const at = this.#indexOf(member);
      return disks[at]!.self ? at : this.#indexOf(member.toUpperCase());
    });
    const serves = (at: number): boolean => at >= 0 && this.rowOf(disks[at]!.now).copy === 'whole';
    return serving.every(serves) ? bitsOf(serving) : undefined;
  }

  #publish({ saved, past }: Turn, now: number, isSaved = true): Partial<Disk> {
    const bare = this.#diskStates.idOf({ row: { ...this.rowOf(now), isFenced: false } });
    const published = [...new Set([...this.#pasts.get(past), bare])].sort((a, b) => a - b);
    return { now, saved: isSaved ? bare : saved, past: this.#pasts.idOf(published) };
  }

  #publishedBy({ past }: Disk): readonly Row[] {
    return this.#pasts.get(past).map((id) => this.rowOf(id));
  }

  #edgeOf(turn: Turn, move: Move): Edge {
    const { kind, detail = '', change, heir, clears, from = 0, into = 0, survivors } = move;
    const disks = turn.disks.with(turn.at, { ...turn.disks[turn.at]!, ...change });
    if (heir !== undefined) {
      const self = `${this.#names[heir]}@${this.#shipped.nodeOf(turn.self)}`;
      disks[heir] = { ...disks[heir]!, self, past: this.#pasts.idOf([disks[heir]!.now]) };
    }
    const to = this.#stateIdOf({ disks, faultsLeft: turn.faultsLeft - (kind === 'fails' ? 1 : 0) });
    return {
      kind,
      label: `${kind} ${detail}`.trim(),
      disk: turn.at,
      to,
      clears,
      from,
      into,
      survivors,
    };
  }

  #stateIdOf(state: State): number {
    const disks = state.disks.map(
      ({ self = '', now, saved, past }) => `${self} ${now} ${saved} ${past}`,
    );
    return this.#states.idOf(state, `${disks.join()} ${state.faultsLeft}`);
  }

  #indexOf(member: Member): number {
    return this.#names.indexOf(this.#shipped.diskOf(member));
  }
}
