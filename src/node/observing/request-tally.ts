/** Counts the requests to a node's HTTP and DNS servers, for the metrics. */

export class RequestTally {
  /** The number of HTTP responses by status code. */
  readonly http = new Map<string, number>();
  /** The number of DNS responses by response code. */
  readonly dns = new Map<string, number>();
  /** One function for each open HTTP server. The function counts that server's pending blocking queries. */
  readonly waiting = new Set<() => number>();

  answered(by: 'http' | 'dns', code: string): void {
    this[by].set(code, (this[by].get(code) ?? 0) + 1);
  }
}
