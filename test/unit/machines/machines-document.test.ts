/**
 * The example in docs/reference/MACHINES.md prints what its comments say, and each state and transition has a
 * description.
 */

import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { runInNewContext } from 'node:vm';
import { describe, expect, it } from 'vitest';
import { createActor } from 'xstate';
import {
  followMember,
  lifecycleMachine,
  memberMachine,
  nodeMachine,
} from '../../../src/machines/index.ts';

const document = readFileSync(
  fileURLToPath(new URL('../../../docs/reference/MACHINES.md', import.meta.url)),
  'utf8',
);

describe('the document of the machines', () => {
  it('has an example that says what the machine does', () => {
    const member = createActor(lifecycleMachine).start();
    const seen = (
      [
        { type: 'alive', incarnation: 1 },
        { type: 'suspect', incarnation: 1 },
        { type: 'alive', incarnation: 1 },
        { type: 'alive', incarnation: 2 },
        { type: 'leave-intent', time: 7 },
        { type: 'dead', incarnation: 2 },
      ] as const
    ).map((event) => {
      member.send(event);
      return member.getSnapshot().value;
    });
    expect(seen).toEqual(['alive', 'suspect', 'suspect', 'alive', 'leaving', 'left']);
    const comments = [...document.matchAll(/^member\.send\(.*\); \/\/ '(?<state>.*)'/gm)];
    expect(comments.map(({ groups }) => groups?.['state'])).toEqual(seen);
  });

  it('has a program with the machines of SWIM and Serf, which prints what its comments say', () => {
    const program = /^const serf = .*?(?=^```)/ms.exec(document)?.[0] ?? '';
    const printed: unknown[] = [];
    const console = { log: (state: unknown) => printed.push(state) };
    runInNewContext(program, { createActor, memberMachine, nodeMachine, console });
    expect(printed).toEqual(['alive', 'leaving', 'leaving', 'left']);
    expect([...program.matchAll(/\/\/ '(.*)'/g)].map(([, state]) => state)).toEqual(printed);
  });
});

describe('the drawings of the machines', () => {
  it('have a description for each state and each transition', () => {
    const followed = followMember({ members: new Map(), status$: never, member$: never }, 'web');
    for (const machine of [lifecycleMachine, followed]) {
      for (const state of Object.values(machine.states)) expect(state.description).toBeTruthy();
    }
    const transitions = Object.values(lifecycleMachine.states).flatMap((state) => [
      ...state.transitions.values(),
    ]);
    const silent = transitions.flat().filter(({ description }) => !description);
    expect(silent.map(({ source, eventType }) => `${source.key}: ${eventType}`)).toEqual([]);
  });
});

const never = { subscribe: () => ({ unsubscribe: () => {} }) };
