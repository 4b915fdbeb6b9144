/** After any facts, the RPC server's cache of encoded members equals a fresh encoding. */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';

import { Journal } from '../../../../../src/journal/journal.ts';
import type { Member } from '../../../../../src/model/members/member.ts';
import { rpcMember } from '../../../../../src/ports/rpc/encoded-members.ts';
import { encodeValues, valueOf } from '../../../../../src/ports/rpc/messages.ts';
import { commands } from '../../../../../src/ports/rpc/protocol.ts';
import { memberFilter } from '../../../../../src/ports/rpc/server/member-filter.ts';
import { MembersCache } from '../../../../../src/ports/rpc/server/members-cache.ts';
import { MemberView } from '../../../../../src/streams/member-view.ts';
import { cases } from '../../../../support/runner/cases.ts';
import { HistoryModel, histories } from '../../../../support/engine/history-model.ts';
import { ScriptedBackend } from '../../../../support/fakes/scripted-backend.ts';

/** As a node is: its view, and the number of its last fact. */
class ViewBackend extends ScriptedBackend {
  readonly #journal = new Journal();
  readonly #view = new MemberView({ journal: this.#journal });

  /** Changes the view, and shows it. */
  change(make: (view: MemberView) => void): void {
    make(this.#view);
    this.revision = this.#journal.lastIndex;
    this.memberList = [...this.#view.members.values()];
  }
}

function encodedAfresh(members: Iterable<Member>): Uint8Array {
  const Members = Array.from(members, rpcMember);
  return encodeValues(valueOf(commands.members.response, { Members }));
}

const seen = (body: Uint8Array): string => Buffer.from(body).toString('hex');
const statuses = ['alive', 'leaving', 'left', 'failed'];

describe('the members in the RPC server’s cache', () => {
  it('equal the node’s members after any changes', async () => {
    await fc.assert(
      fc.property(histories, fc.integer({ min: 1, max: 5 }), async (history, every) => {
        const backend = new ViewBackend();
        const cache = new MembersCache(backend);
        const { facts } = new HistoryModel(history);
        // Not after each one, so that several changes come between two answers too.
        for (let from = 0; from < facts.length; from += every) {
          backend.change((view) => view.apply(facts.slice(from, from + every)));
          expect(seen(cache.body())).toBe(seen(encodedAfresh(backend.members())));
          const isAlive = (member: Member): boolean => member.memberState === 'alive';
          const alive = Array.from(backend.members()).filter(isAlive);
          expect(seen(await cache.bodyOf(isAlive))).toBe(seen(encodedAfresh(alive)));
        }
      }),
      { numRuns: cases(200) },
    );
  });

  it('equal the node’s members after a checkpoint, whatever it leaves out', async () => {
    await fc.assert(
      fc.property(histories, histories, (before, missed) => {
        const backend = new ViewBackend();
        const cache = new MembersCache(backend);
        const model = new HistoryModel(before);
        backend.change((view) => view.apply(model.facts));
        cache.body();
        for (const stimulus of missed) model.take(stimulus);
        const members = [...model.members.values()];
        backend.change((view) => view.reset({ members }, model.now));
        expect(seen(cache.body())).toBe(seen(encodedAfresh(backend.members())));
      }),
      { numRuns: cases(200) },
    );
  });

  it('are matched by a literal filter in the same way as by the equivalent regular expression', async () => {
    await fc.assert(
      fc.property(histories, fc.constantFrom(...statuses), (history, status) => {
        const { members } = new HistoryModel(history);
        const names = (filter: {
          Name: string;
          Status: string;
          role: string;
        }): readonly string[] => {
          const { role, ...rest } = filter;
          const isMeant = memberFilter({ ...rest, Tags: new Map([['role', role]]) });
          return Array.from(members.values())
            .filter((member) => isMeant?.(member))
            .map(nameOf);
        };
        for (const name of ['a', 'b', 'nobody']) {
          const plain = names({ Name: name, Status: status, role: 'web' });
          const grouped = names({ Name: `(${name})`, Status: `(${status})`, role: '(web)' });
          expect(plain).toEqual(grouped);
        }
      }),
      { numRuns: cases(200) },
    );
  });
});

function nameOf({ name }: Member): string {
  return name;
}
