/** The three parts of a served service's lifecycle, each as a diagram. */

import { servedMachine } from '../../src/registry/serving/served-machine.ts';
import { diagramOf } from './state-diagram.ts';

export function servedStates(): string {
  const diagrams = Object.values(servedMachine.states).map(
    (part) => `\`\`\`mermaid\n---\ntitle: ${part.key}\n---\n${diagramOf(part)}\`\`\``,
  );
  return diagrams.join('\n\n');
}
