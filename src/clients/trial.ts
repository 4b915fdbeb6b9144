/** How a client reports the course of one attempt to the code that chooses instances. */

/**
 * The result of an attempt. `shed` means that the instance turned the request down for lack of capacity, as with the
 * status 429. `unavailable` is a failure that may have the same cause, as with 503. `rejected` means that the instance
 * blames the request, as with 404. `unanswered` is a failure in which it said nothing, as at a timeout. `unknown`
 * means that the caller cancelled the attempt.
 */
export type TrialResult =
  'success' | 'rejected' | 'shed' | 'unavailable' | 'unanswered' | 'failure' | 'unknown';

/** Measures one request to an instance, until the body of its response ends. */
export interface Trial {
  /** Called when the response begins. The request may still fail afterwards. */
  answered(): void;
  /** Called at a timeout that does not end the request, as in `node:http`. The response may still come. */
  timedOut(): void;
  /** Records the result. Only the first call has an effect. */
  end(result: TrialResult): void;
}

export function isFailure(result: TrialResult): boolean {
  return result === 'failure' || result === 'unanswered' || result === 'unavailable';
}

/** Reports the status of an HTTP response. An error status is a result, but a good one still needs its whole body. */
export function reportStatus(trial: Trial | undefined, status: number): void {
  if (status < 400) trial?.answered();
  else if (status < 500) trial?.end(status === 429 ? 'shed' : 'rejected');
  else trial?.end(status === 503 ? 'unavailable' : 'failure');
}

/** Reports one attempt to two trials, of which either may be missing. */
export function bothTrials(one: Trial | undefined, other: Trial | undefined): Trial | undefined {
  if (one === undefined || other === undefined) return one ?? other;
  return {
    answered: () => {
      one.answered();
      other.answered();
    },
    timedOut: () => {
      one.timedOut();
      other.timedOut();
    },
    end: (result) => {
      one.end(result);
      other.end(result);
    },
  };
}
