/** A machine of flat states as a Mermaid diagram, which GitHub draws. */

import type { AnyStateMachine } from 'xstate';
import { toDirectedGraph } from 'xstate/graph';

export interface Change {
  readonly from: string;
  readonly to: string;
  readonly event: string;
}

/** Every way from one state into another. */
export function changesOf(machine: AnyStateMachine): readonly Change[] {
  return toDirectedGraph(machine).children.flatMap(({ stateNode, edges }) =>
    edges
      .filter(({ target }) => target !== stateNode)
      .map(({ target, transition }) => ({
        from: stateNode.key,
        to: target.key,
        event: transition.eventType,
      })),
  );
}

/** One arrow from each state to each other that it leads to, with all the events that do it. */
export function diagramOf(machine: AnyStateMachine, changes = changesOf(machine)): string {
  const arrows = new Map<string, Set<string>>();
  for (const { from, to, event } of changes) {
    const arrow = `${from} --> ${to}`;
    arrows.set(arrow, (arrows.get(arrow) ?? new Set()).add(event));
  }
  const lines = [...arrows].map(([arrow, events]) => `${arrow} : ${[...events].join(', ')}`);
  const initial = `[*] --> ${machine.root.initial.target.map(({ key }) => key).join(', ')}`;
  return ['stateDiagram-v2', ...[initial, ...lines].map((line) => `  ${line}`), ''].join('\n');
}
