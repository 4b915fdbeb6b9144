// An XState machine that gives work to another server, and takes the work back when that server is suspected.
//
//   node move-work.mjs 127.0.0.1:7001                  a server that can work
//   node move-work.mjs 127.0.0.1:7002 127.0.0.1:7001   gives it work while it is alive
// Packages: folkmoot, xstate
import { createNode } from 'folkmoot';
import { followMember } from 'folkmoot/machines';
import { createActor, raise, setup } from 'xstate';

const [bind = '127.0.0.1:7001', worker] = process.argv.slice(2);
const encryptKey = process.env.FOLKMOOT_ENCRYPT_KEY; // Needed unless `bind` is on loopback.
const node = await createNode({ name: bind, bind, encryptKey });
console.log(`${bind} is up`);

if (worker !== undefined) {
  await node.join([worker]);
  const dispatcher = setup({
    actors: { worker: followMember(node, worker) },
    actions: {
      give: () => console.log(`${worker} does the work`),
      moveAway: ({ event }) => console.log(`${worker} is ${event.type}: the work is done here`),
    },
  }).createMachine({
    invoke: {
      src: 'worker',
      // The state of the member, as an event of this machine.
      onSnapshot: { actions: raise(({ event }) => ({ type: event.snapshot.value })) },
    },
    initial: 'here',
    states: {
      here: { on: { alive: 'there' } },
      there: {
        entry: 'give',
        exit: 'moveAway',
        on: { suspect: 'here', leaving: 'here', left: 'here', failed: 'here', none: 'here' },
      },
    },
  });
  createActor(dispatcher).start();
}

process.once('SIGTERM', async () => {
  await node.leave();
  await node.shutdown();
});
