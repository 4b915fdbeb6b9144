/** Helpers for the tests of `printTimeline`. */

import { printTimeline } from '../../../src/testing/index.ts';
import type { TimelineOptions } from '../../../src/testing/index.ts';

export const ignore = (): void => undefined;

export async function timelineOf(
  test: () => unknown,
  options: TimelineOptions = {},
): Promise<string> {
  let printed = '';
  await printTimeline(test, { ...options, print: (text) => (printed = text) });
  return printed;
}

/** The lines that have a time, without that time. */
export function rowsOf(printed: string): readonly string[] {
  return printed.match(/(?<=^ *\d+\.\d{3} {2}).*/gm) ?? [];
}
