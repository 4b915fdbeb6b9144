/** The lifecycle of a member: its diagram, and what each state means. */

import { lifecycleMachine } from '../../src/machines/lifecycle-machine.ts';
import { code, tableOf } from './markdown.ts';
import { changesOf, diagramOf } from './state-diagram.ts';

/** The diagram for the README. It leaves out how a member is forgotten, and how a leave overtakes or is undone. */
export function lifecycleSketch(): string {
  const changes = changesOf(lifecycleMachine).filter(
    ({ from, to, event }) =>
      to !== 'none' && event !== 'join-intent' && (from !== 'none' || to === 'alive'),
  );
  return ['```mermaid', `${diagramOf(lifecycleMachine, changes)}  direction LR`, '```'].join('\n');
}

export function lifecycleTable(): string {
  const rows = Object.entries(lifecycleMachine.states).map(([name, { description = '' }]) => [
    code(name),
    description,
  ]);
  const diagram = ['```mermaid', `${diagramOf(lifecycleMachine)}\`\`\``].join('\n');
  return `${diagram}\n\n${tableOf(['state', 'what it means'], rows)}`;
}
