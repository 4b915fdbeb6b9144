/** Checks that Folkmoot's streams and machines fit the types of the program's own RxJS and XState. */

import type { FolkmootNode, Member } from 'folkmoot';
import {
  checkMachine,
  followMember,
  freezeMachine,
  lifecycleMachine,
  localNodeMachine,
  memberMachine,
  nodeMachine,
  supervisionMachine,
} from 'folkmoot/machines';
import type { CheckOutcome, CheckRunInput, MemberFactKind } from 'folkmoot/machines';
import { filter, firstValueFrom, from, map, merge, switchMap } from 'rxjs';
import type { Observable } from 'rxjs';
import { createActor, fromPromise, setup } from 'xstate';

export function names(node: FolkmootNode): Observable<readonly string[]> {
  return node.members$.pipe(map((members) => members.map(({ name }) => name)));
}

export function failed(node: FolkmootNode): Observable<Member> {
  return node.member$.pipe(
    filter(({ kind }) => kind === 'member-failed'),
    switchMap(({ members }) => members),
  );
}

export async function firstOf(node: FolkmootNode): Promise<number> {
  const all$: Observable<{ readonly at: number }> = merge(node.status$, from(node.suspicion$));
  return (await firstValueFrom(all$)).at;
}

export function follow(node: FolkmootNode, name: string): void {
  const own = setup({ actors: { other: followMember(node, name) } }).createMachine({
    invoke: {
      src: 'other',
      onSnapshot: { actions: ({ event }) => console.log(event.snapshot.value) },
    },
  });
  createActor(own).start();
  const onSuspect = (): void => console.log('suspect');
  const actor = createActor(followMember(node, name).provide({ actions: { onSuspect } }));
  actor.on('suspect', ({ cause }) => console.log(cause.kind));
  actor.start();
  // @ts-expect-error A follower without a name needs its input.
  createActor(followMember(node));
}

const life = createActor(lifecycleMachine).start();
life.send({ type: 'alive', incarnation: 1 });
export const status: 'none' | 'alive' | 'suspect' | 'leaving' | 'left' | 'failed' =
  life.getSnapshot().value;
// @ts-expect-error There is no such state.
export const noStatus: 'dead' = life.getSnapshot().value;
// @ts-expect-error An intent has a time.
life.send({ type: 'leave-intent' });

const run = fromPromise<CheckOutcome, CheckRunInput>(async () => ({
  status: 'passing',
  output: '',
}));
export const check = checkMachine.provide({ actors: { run } });
const isUp = fromPromise(async () => true);
export const checks = [
  checkMachine.provide({ actors: { run: isUp, turn: isUp } }),
  checkMachine.provide({
    actors: { run: fromPromise(async ({ input }) => String(input.subject)) },
  }),
];
createActor(check, { input: { intervalMs: 1_000 } });
createActor(freezeMachine);
// @ts-expect-error An interval is a number.
createActor(check, { input: { intervalMs: '1s' } });

export const fact: MemberFactKind = 'member-left';
// @ts-expect-error There is no such fact.
export const noFact: MemberFactKind = 'member-lost';
export const others = [
  memberMachine,
  nodeMachine,
  localNodeMachine,
  freezeMachine,
  supervisionMachine,
];
