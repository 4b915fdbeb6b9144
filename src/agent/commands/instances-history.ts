/** Formats the history of one service for `folkmoot instances -history`. */

import type { ServiceStep } from '../../model/services/service-step.ts';
import { columns } from './columns.ts';
import { printable } from './printable.ts';

export function historyText(service: string, steps: readonly ServiceStep[]): string {
  if (steps.length === 0) return `This agent has seen no change of ${printable(service)}.\n`;
  const rows = steps.map(({ at, status, text }) => [
    new Date(at).toISOString(),
    status,
    printable(text),
  ]);
  return `${columns(rows)}\n`;
}
