/** A machine of flat states, or one part of a parallel machine, as a Mermaid diagram, which GitHub draws. */

import type { AnyStateMachine, AnyStateNode, AnyTransitionDefinition } from 'xstate';

export interface Change {
  readonly from: string;
  readonly to: string;
  readonly event: string;
}

/** Every way from one state into another. */
export function changesOf(machine: AnyStateMachine | AnyStateNode): readonly Change[] {
  return Object.values(machine.states).flatMap((state) =>
    [...state.transitions.values(), state.always ?? []]
      .flat()
      .flatMap((transition) =>
        (transition.target ?? [])
          .filter((target) => target !== state)
          .map((target) => ({ from: state.key, to: target.key, event: labelOf(transition) })),
      ),
  );
}

/** A transition without an event is named after its guard. Invoked work ends in `done` or `error`, a delay in `after`. */
function labelOf({ eventType, guard }: AnyTransitionDefinition): string {
  if (eventType === '' && typeof guard === 'string') return `[${guard}]`;
  return eventType.replace(/^xstate\.(done|error|after)\..*/, '$1');
}

/** One arrow from each state to each other that it leads to, with all the events that do it. */
export function diagramOf(
  machine: AnyStateMachine | AnyStateNode,
  changes = changesOf(machine),
): string {
  const arrows = new Map<string, Set<string>>();
  for (const { from, to, event } of changes) {
    const arrow = `${from} --> ${to}`;
    arrows.set(arrow, (arrows.get(arrow) ?? new Set()).add(event));
  }
  const lines = [...arrows].map(([arrow, events]) => `${arrow} : ${[...events].join(', ')}`);
  const root = 'root' in machine ? machine.root : machine;
  const initial = `[*] --> ${root.initial.target.map(({ key }) => key).join(', ')}`;
  return ['stateDiagram-v2', ...[initial, ...lines].map((line) => `  ${line}`), ''].join('\n');
}
