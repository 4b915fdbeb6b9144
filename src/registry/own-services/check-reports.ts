/** For each TTL check of one service, stores the last report and the time of that report. */

import { isDeepStrictEqual } from 'node:util';

import type { CheckSpec, CheckStart } from '../../checks/check-spec.ts';
import { clipped } from '../../checks/clipped.ts';
import { optionError } from '../../options/option-error.ts';
import type { CheckStatus, CheckSummary } from '../../model/services/service.ts';
import type { SavedService } from './saved-service.ts';

interface Report {
  readonly spec: CheckSpec;
  readonly output: string;
  readonly at: number;
}

export class CheckReports {
  #byCheck = new Map<string, Report>();

  /**
   * Updates the stored reports when a service's checks are registered. A check's TTL restarts if the check has changed
   * or is listed in `starts`. The registrar follows the same rule.
   */
  registered(specs: readonly CheckSpec[], starts: readonly CheckStart[], now: number): void {
    const before = this.#byCheck;
    this.#byCheck = new Map();
    for (const spec of specs) {
      const { name, probe } = spec;
      if (probe.kind !== 'ttl') continue;
      const known = before.get(name);
      const start = starts.find((one) => one.name === name);
      const goesOn = start === undefined && isDeepStrictEqual(known?.spec, spec);
      const output = start?.output ?? known?.output ?? '';
      const at = now - probe.ttlMs + (start?.ttlLeftMs ?? probe.ttlMs);
      this.#byCheck.set(name, { spec, output, at: goesOn ? (known?.at ?? at) : at });
    }
  }

  /** Stores a report. Returns `true` if the check's previous report had the same output. */
  reported(check: string, text: string, now: number): boolean {
    const known = this.#byCheck.get(check);
    const output = clipped(text);
    if (known !== undefined) this.#byCheck.set(check, { ...known, output, at: now });
    return known?.output === output;
  }

  /** Returns the state of the checks, to be saved for a restart. `verdicts` lists the current status of each check. */
  saved(verdicts: readonly CheckSummary[]): Pick<SavedService, 'reports' | 'statuses'> {
    const all = verdicts.map(({ name: check, status }) => ({ check, status }));
    return {
      reports: all.flatMap(({ check, status }) => {
        const known = this.#byCheck.get(check);
        return known ? [{ check, status, output: known.output, at: Math.floor(known.at) }] : [];
      }),
      statuses: all.filter(({ check }) => !this.#byCheck.has(check)),
    };
  }
}

export function isGood(status: CheckStatus | undefined): status is CheckStatus {
  return status === 'passing' || status === 'warning';
}

export function hasCheck(
  specs: readonly CheckSpec[],
  kind: 'ttl' | 'alias',
  check: string,
): boolean {
  return specs.some(({ name, probe }) => name === check && probe.kind === kind);
}

export function assertTtlCheck(specs: readonly CheckSpec[], check: string): void {
  if (hasCheck(specs, 'ttl', check)) return;
  const names = specs.filter(({ probe }) => probe.kind === 'ttl');
  const known = names.map(({ name }) => `'${name}'`).join(', ') || 'none';
  throw optionError('check', check, `Give the name of a TTL check; it has ${known}.`);
}
