/**
 * What the owner of an instance tells about its past statuses. The owner sends ages instead of times, so that the
 * clocks of two machines need not agree.
 */

import type { CheckOutput, CheckStatus } from './service.ts';

/** Maximum number of statuses that an owner remembers for each check. */
export const statusChangesMax = 32;

const recentMs = 600_000;

export interface StatusChange {
  /** The status that the check got. */
  readonly status: CheckStatus;
  readonly ageMs: number;
}

export interface StatusHistory {
  /** The mode of the instance, or its health if it is serving. */
  readonly status: string;
  /** For each check, in the order of the outputs, its latest changes, the newest first, and then the status before them. */
  readonly changes: readonly (readonly StatusChange[])[];
  /** How long the instance has had `status`. Unknown if that began before a restart. */
  readonly ageMs?: number | undefined;
}

/** An owner's answer to a request for the outputs of an instance's checks. */
export interface OutputsResponse {
  readonly outputs: readonly CheckOutput[];
  /** Backends give none. */
  readonly history?: StatusHistory | undefined;
}

/** How long an instance has had the troubled `status` that a reader shows. Its owner may already have another one. */
export function problemAgeMs(
  status: string,
  history: StatusHistory | undefined,
): number | undefined {
  return status !== 'passing' && history?.status === status ? history.ageMs : undefined;
}

/** Formats an age in at most two units, such as `4 min 12 s`. The least is `1 s`. */
export function formatAge(ageMs: number): string {
  const seconds = Math.max(1, Math.round(ageMs / 1_000));
  const minutes = Math.floor(seconds / 60);
  const hours = Math.floor(minutes / 60);
  const days = Math.floor(hours / 24);
  if (days > 0) return withRest(`${days} d`, hours % 24, 'h');
  if (hours > 0) return withRest(`${hours} h`, minutes % 60, 'min');
  if (minutes > 0) return withRest(`${minutes} min`, seconds % 60, 's');
  return `${seconds} s`;
}

function withRest(whole: string, rest: number, unit: string): string {
  return rest === 0 ? whole : `${whole} ${rest} ${unit}`;
}

/** Says how often a check has changed lately, or `''`. The count covers only the time since its oldest known status. */
export function changesText(agesMs: readonly number[]): string {
  const count = agesMs.slice(0, -1).filter((ageMs) => ageMs <= recentMs).length;
  if (count === 0) return '';
  const times = count === 1 ? 'once' : `${count} times`;
  return `changed ${times} in ${formatAge(Math.min(recentMs, agesMs.at(-1) ?? 0))}`;
}
