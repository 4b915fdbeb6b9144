import { describe, expect, it } from 'vitest';
import type { CatalogueStats, CatalogueView } from '../../../../src/catalogue/view.ts';
import type {
  CatalogueEntry,
  OwnerDelta,
  OwnerHead,
} from '../../../../src/model/messages/catalogue-message.ts';
import type { Member } from '../../../../src/model/members/member.ts';
import { CatalogueChecker } from '../../../../src/testing/invariants/catalogue-checker.ts';
import { CatalogueHistory } from '../../../../src/testing/invariants/catalogue-history.ts';
import { FakeEngine } from '../../../support/fakes/fake-engine.ts';
import { joined } from '../scripted-engines.ts';

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

const entry = (id: string, version: number, text = id): CatalogueEntry => {
  return { id, version, time: 0, body: bytes(text) };
};

/** A catalogue that says what a test tells it to. */
class FakeCatalogue implements CatalogueView {
  readonly #name: string;
  readonly owners = new Map<string, { head: OwnerHead; entries: readonly CatalogueEntry[] }>();

  constructor(name: string, epoch: number) {
    this.#name = name;
    this.set(name, epoch, 0);
  }

  set(owner: string, epoch: number, version: number, ...entries: CatalogueEntry[]): void {
    this.owners.set(owner, { head: { owner, epoch, version }, entries });
  }

  get self(): OwnerHead {
    return this.head(this.#name) as OwnerHead;
  }

  heads(): Iterable<OwnerHead> {
    return [...this.owners.values()].map(({ head }) => head);
  }

  head(owner: string): OwnerHead | undefined {
    return this.owners.get(owner)?.head;
  }

  since(owner: string): OwnerDelta | undefined {
    const known = this.owners.get(owner);
    if (known === undefined) return undefined;
    const { epoch, version } = known.head;
    return { owner, epoch, from: 0, to: version, entries: known.entries };
  }

  stats(): CatalogueStats {
    throw new Error('not asked for');
  }
}

/** A member in its epoch `epoch`, as its tag says. */
function member(name: string, epoch: number | undefined, change: Partial<Member> = {}): Member {
  const fact = joined(name, 1);
  const engine = new FakeEngine();
  engine.react = () => [fact];
  engine.step({ kind: 'start' }, 0);
  const tags = new Map(epoch === undefined ? [] : [['rg', `1:${epoch.toString(36)}`]]);
  const made = engine.members.get(name) as Member;
  return { ...made, tags, memberState: 'alive', status: 'alive', ...change };
}

/** An owner in epoch 100 and an observer in epoch 200, each with a checker. */
function fixture() {
  const history = new CatalogueHistory();
  const node = (name: string, epoch: number) => {
    const catalogue = new FakeCatalogue(name, epoch);
    const members = new Map([
      ['owner', member('owner', 100)],
      ['observer', member('observer', 200)],
    ]);
    const known = new Map();
    const checker = new CatalogueChecker(
      { name, catalogue, members },
      { history, isFull: true, known },
    );
    checker.stepped([name]);
    return { catalogue, members, checker };
  };
  const owner = node('owner', 100);
  const observer = node('observer', 200);
  let command = 0;
  /** The owner offers these from now on. */
  const offers = (epoch: number, version: number, ...entries: CatalogueEntry[]): void => {
    const ids = new Set([...(owner.catalogue.since('owner')?.entries ?? [])].map(({ id }) => id));
    const set = entries.map(({ id, body }) => ({ id, body }));
    for (const { id } of set) ids.delete(id);
    command += 1;
    owner.checker.asked(command, [...set, ...[...ids].map((id) => ({ id, body: null }))]);
    owner.members.set('owner', member('owner', epoch));
    owner.catalogue.set('owner', epoch, version, ...entries);
    owner.checker.stepped(['owner']);
    expect(owner.checker.problem).toBe(undefined);
  };
  /** The observer knows these from now on, and says so. */
  const shows = (epoch: number, version: number, ...entries: CatalogueEntry[]) => {
    observer.catalogue.set('owner', epoch, version, ...entries);
    observer.checker.stepped(['owner']);
    return observer.checker.problem;
  };
  return { owner, observer, offers, shows };
}

describe('a replica', () => {
  it('may show any state that the owner had, in rising order', () => {
    const { offers, shows } = fixture();
    offers(100, 1, entry('a', 1));
    offers(100, 3, entry('a', 1), entry('b', 2), entry('c', 3));
    offers(100, 4, entry('b', 2), entry('c', 3));
    expect(shows(100, 0)).toBe(undefined);
    expect(shows(100, 1, entry('a', 1))).toBe(undefined);
    expect(shows(100, 4, entry('b', 2), entry('c', 3))).toBe(undefined);
  });

  it('may not go back', () => {
    const { offers, shows } = fixture();
    offers(100, 1, entry('a', 1));
    offers(100, 2);
    expect(shows(100, 2)).toBe(undefined);
    expect(shows(100, 1, entry('a', 1))).toMatch(/went back from owner@100.2 to owner@100.1/);
  });

  it('may not go back to an earlier epoch', () => {
    const { offers, shows } = fixture();
    offers(100, 1, entry('a', 1));
    offers(300, 0);
    expect(shows(300, 0)).toBe(undefined);
    expect(shows(100, 1, entry('a', 1))).toMatch(/went back/);
  });

  it('may not show what the owner had deleted by then', () => {
    const { offers, shows } = fixture();
    offers(100, 2, entry('a', 1), entry('b', 2));
    offers(100, 3, entry('b', 2));
    expect(shows(100, 3, entry('a', 1), entry('b', 2))).toMatch(/its owner had \{b@2\}/);
  });

  it('may not mix two states, or show a state that the owner never had', () => {
    const { offers, shows } = fixture();
    offers(100, 1, entry('a', 1));
    offers(100, 3, entry('a', 1), entry('b', 2), entry('c', 3));
    expect(shows(100, 2, entry('a', 1), entry('b', 2))).toMatch(/where its owner never was/);
  });

  it('may not show other bytes than the owner set', () => {
    const { offers, shows } = fixture();
    offers(100, 1, entry('a', 1, 'new'));
    expect(shows(100, 1, entry('a', 1, 'old'))).toMatch(/its owner had/);
  });

  it('must belong to a member with a registry, in no earlier epoch than its tag names', () => {
    const changes: readonly (readonly [Member | undefined, RegExp])[] = [
      [undefined, /keeps services of owner, which is unknown/],
      [member('owner', 100, { memberState: 'none' }), /which is none/],
      [member('owner', 100, { memberState: 'left', status: 'left' }), /which is left/],
      [member('owner', undefined), /tagged undefined/],
      [member('owner', 300), /at epoch 100, but its tag says 300/],
    ];
    for (const [changed, problem] of changes) {
      const { observer, offers, shows } = fixture();
      offers(100, 1, entry('a', 1));
      expect(shows(100, 1, entry('a', 1))).toBe(undefined);
      if (changed === undefined) observer.members.delete('owner');
      else observer.members.set('owner', changed);
      observer.checker.stepped([]);
      expect(observer.checker.problem).toMatch(problem);
    }
  });

  it('is kept as long as its owner is a member, failed or not', () => {
    const { observer, offers, shows } = fixture();
    offers(100, 1, entry('a', 1));
    shows(100, 1, entry('a', 1));
    const failed = { memberState: 'failed', status: 'failed' } as const;
    observer.members.set('owner', member('owner', 100, failed));
    observer.checker.stepped([]);
    expect(observer.checker.problem).toBe(undefined);
    observer.catalogue.owners.delete('owner');
    observer.checker.stepped(['owner']);
    expect(observer.checker.problem).toMatch(/dropped owner@100.1, which is a member/);
  });

  it('may be dropped when its owner has left, and begin again', () => {
    const { observer, offers, shows } = fixture();
    offers(100, 1, entry('a', 1));
    shows(100, 1, entry('a', 1));
    observer.members.delete('owner');
    observer.catalogue.owners.delete('owner');
    observer.checker.stepped(['owner']);
    observer.members.set('owner', member('owner', 100));
    expect(shows(100, 0)).toBe(undefined);
  });

  it('may not be older than before its owner left, on a node that still remembers the owner', () => {
    const { observer, offers, shows } = fixture();
    offers(100, 1, entry('a', 1));
    offers(100, 2);
    shows(100, 2);
    const left = { memberState: 'left', status: 'left' } as const;
    observer.members.set('owner', member('owner', 100, left));
    observer.catalogue.owners.delete('owner');
    observer.checker.stepped(['owner']);
    observer.members.set('owner', member('owner', 100));
    expect(shows(100, 0)).toBe(undefined);
    expect(shows(100, 1, entry('a', 1))).toMatch(/though it knew owner@100.2 once/);
  });

  it('changes and disappears only with a notification', () => {
    for (const isDropped of [false, true]) {
      const { observer, offers, shows } = fixture();
      offers(100, 1, entry('a', 1));
      offers(100, 2, entry('a', 2, 'new'));
      shows(100, 1, entry('a', 1));
      if (isDropped) observer.catalogue.owners.delete('owner');
      else observer.catalogue.set('owner', 100, 2, entry('a', 2, 'new'));
      observer.checker.stepped([]);
      expect(observer.checker.problem).toMatch(/but was not reported/);
    }
  });

  it('of an owner without services may come and go without a notification', () => {
    const { observer } = fixture();
    observer.catalogue.set('owner', 100, 0);
    observer.checker.stepped([]);
    observer.catalogue.owners.delete('owner');
    observer.checker.stepped([]);
    expect(observer.checker.problem).toBe(undefined);
  });
});

describe('what an owner offers', () => {
  it('must match its registrations, applied one or several at a time', () => {
    const { owner } = fixture();
    const { catalogue, checker } = owner;
    for (const [command, id] of ['a', 'b', 'c'].entries()) {
      checker.asked(command, [{ id, body: bytes(id) }]);
    }
    catalogue.set('owner', 100, 1, entry('a', 1));
    checker.stepped(['owner']);
    catalogue.set('owner', 100, 3, entry('a', 1), entry('b', 2), entry('c', 3));
    checker.stepped(['owner']);
    expect(checker.problem).toBe(undefined);
    expect([...checker.wanted.keys()]).toEqual(['a', 'b', 'c']);
  });

  it('includes no refused service, and no service that was not registered', () => {
    const { owner } = fixture();
    const { catalogue, checker } = owner;
    checker.asked(1, [{ id: 'a', body: bytes('a') }]);
    checker.refused(1);
    expect(checker.wanted.size).toBe(0);
    catalogue.set('owner', 100, 1, entry('a', 1));
    checker.stepped(['owner']);
    expect(checker.problem).toMatch(/not asked for/);
  });

  it('may not have two contents at one version', () => {
    const { owner } = fixture();
    const { catalogue, checker } = owner;
    checker.asked(1, [{ id: 'a', body: bytes('a') }]);
    catalogue.set('owner', 100, 1, entry('a', 1));
    checker.stepped(['owner']);
    checker.asked(2, [{ id: 'a', body: null }]);
    catalogue.set('owner', 100, 0, entry('a', 1));
    checker.stepped(['owner']);
    expect(checker.problem).toMatch(/owner@100.0 was \{\} and is \{a@1\}/);
  });

  it('is in the epoch that its tag names', () => {
    const { owner } = fixture();
    owner.catalogue.set('owner', 150, 0);
    owner.checker.stepped(['owner']);
    expect(owner.checker.problem).toMatch(/at epoch 150, but its tag says 100/);
  });
});
