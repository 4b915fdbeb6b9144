/** Uses Folkmoot's streams with the installed RxJS, and its machines with the installed XState. */

import { createNode } from 'folkmoot';
import { followMember, lifecycleMachine } from 'folkmoot/machines';
import { Observable, firstValueFrom, from, map, merge, toArray } from 'rxjs';
import { StateMachine, createActor, setup, toPromise } from 'xstate';

must(lifecycleMachine instanceof StateMachine, true);
const life = createActor(lifecycleMachine).start();
life.send({ type: 'alive', incarnation: 1 });
life.send({ type: 'leave-intent', time: 7 });
must(life.getSnapshot().value, 'leaving');

const node = await createNode({ name: 'own', bind: '127.0.0.1:0', profile: 'local' });
must(node.member$ instanceof Observable, true);
must(await firstValueFrom(node.members$.pipe(map(([{ name }]) => name))), 'own');

const told = firstValueFrom(
  merge(
    node.status$.pipe(map(({ to }) => to)),
    from(node.member$).pipe(map(({ kind }) => kind)),
  ).pipe(toArray()),
);
const states = [];
const follower = setup({ actors: { member: followMember(node, 'own') } }).createMachine({
  initial: 'following',
  states: {
    following: {
      invoke: {
        src: 'member',
        onSnapshot: { actions: ({ event }) => states.push(event.snapshot.value) },
        onDone: 'over',
      },
    },
    over: { type: 'final' },
  },
});
const actor = createActor(follower).start();
await node.leave();
await node.shutdown();
await toPromise(actor);
must(states.filter((state, index) => state !== states[index - 1]).join(), 'alive,leaving,left');
must((await told).join(), 'leaving,left,member-leave');
console.log('whole');

function must(found, wanted) {
  if (found !== wanted) throw new Error(`${found} instead of ${wanted}`);
}
