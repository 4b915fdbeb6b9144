/** The usual way of a partition through its states. With every way back, the diagram would be unreadable. */

import { partitionMachine } from '../../src/machines/partition-machine.ts';
import { changesOf, diagramOf } from './state-diagram.ts';

export function partitionStates(): string {
  const states = Object.keys(partitionMachine.states);
  const usual = changesOf(partitionMachine).filter(
    ({ from, to, event }) =>
      event === 'stored' ||
      (event !== 'damaged' && to === states[(states.indexOf(from) + 1) % states.length]),
  );
  // Mermaid allows no hyphen in the id of a state.
  const diagram = diagramOf(partitionMachine, usual).replaceAll('handing-over', 'handingOver');
  return `\`\`\`mermaid\n${diagram}  handingOver : handing-over\n\`\`\``;
}
