/** How a client reports the course of one attempt to the code that chooses instances. */

/**
 * The result of an attempt. `shed` means that the instance turned the request down for lack of capacity, as with the
 * status 429. `unavailable` is a failure that may have the same cause, as with 503. `rejected` means that the instance
 * blames the request, as with 404. `unanswered` is a failure in which it said nothing, as at a timeout. `unknown`
 * means that the caller cancelled the attempt.
 */
export type AttemptResult =
  'success' | 'rejected' | 'shed' | 'unavailable' | 'unanswered' | 'failure' | 'unknown';

/** Measures one request to an instance, until the body of its response ends. */
export interface Measurement {
  /** Called when the response begins. The request may still fail afterwards. */
  answered(): void;
  /** Called at a timeout that does not end the request, as in `node:http`. The response may still come. */
  timedOut(): void;
  /** Records the result. Only the first call has an effect. */
  end(result: AttemptResult): void;
}

export function isFailure(result: AttemptResult): boolean {
  return result === 'failure' || result === 'unanswered' || result === 'unavailable';
}

/** Reports the status of an HTTP response. An error status is a result, but a good one still needs its whole body. */
export function reportStatus(measurement: Measurement | undefined, status: number): void {
  if (status < 400) measurement?.answered();
  else if (status < 500) measurement?.end(status === 429 ? 'shed' : 'rejected');
  else measurement?.end(status === 503 ? 'unavailable' : 'failure');
}

/** Reports one attempt to two measurements, of which either may be missing. */
export function bothMeasurements(
  one: Measurement | undefined,
  other: Measurement | undefined,
): Measurement | undefined {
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
