/** How a client reports the course of one attempt to the code that chooses instances. */

/**
 * The result of an attempt. `shed` means that the instance turned the request down for lack of capacity, as with the
 * status 429. `unknown` means that the client cancelled the attempt, which is neither a success nor a failure.
 * `unanswered` is a failure in which the instance said nothing, as at a timeout. `unavailable` is a failure that
 * may be for lack of capacity, as with the status 503.
 */
export type TrialResult = 'success' | 'failure' | 'unanswered' | 'unavailable' | 'shed' | 'unknown';

/** Measures one request to an instance. */
export interface Trial {
  /** Records the latency when the response begins. The request may still fail afterwards. */
  answered(): void;
  /** Records the result. Only the first call has an effect. */
  end(result: TrialResult): void;
}

export function isFailure(result: TrialResult): boolean {
  return result === 'failure' || result === 'unanswered' || result === 'unavailable';
}

export function resultOfStatus(status: number): TrialResult {
  if (status === 503) return 'unavailable';
  if (status >= 500) return 'failure';
  return status === 429 ? 'shed' : 'success';
}

/** Reports one attempt to two trials, of which either may be missing. */
export function bothTrials(one: Trial | undefined, other: Trial | undefined): Trial | undefined {
  if (one === undefined || other === undefined) return one ?? other;
  return {
    answered: () => {
      one.answered();
      other.answered();
    },
    end: (result) => {
      one.end(result);
      other.end(result);
    },
  };
}
