/** Counts the requests to a node's HTTP and DNS servers, for the metrics. */

export class RequestTally {
  /** The number of HTTP responses by status code. */
  readonly http = new Map<string, number>();
  /** The number of DNS responses by response code. */
  readonly dns = new Map<string, number>();
  /** One function per open HTTP server. It returns how many blocking queries (long polls) wait on that server. */
  readonly waiting = new Set<() => number>();

  answered(by: 'http' | 'dns', code: string): void {
    this[by].set(code, (this[by].get(code) ?? 0) + 1);
  }
}
