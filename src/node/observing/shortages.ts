/** Records what a node has refused or delayed for lack of a resource, for the log and for `folkmoot doctor`. */

import type { NodeLogger } from '../logger.ts';

/** How to get more of each resource. */
const remedies = {
  descriptors: 'raise the limit on open files (ulimit -n, or LimitNOFILE for systemd)',
  connections: 'look for a client that opens many connections and does not close them',
  output: 'check the disk, the terminal or the program that takes the standard output',
} as const;

export type Resource = keyof typeof remedies;

export function isResource(value: unknown): value is Resource {
  return typeof value === 'string' && Object.hasOwn(remedies, value);
}

/** The time without a refusal after which a shortage is over. A later refusal is logged again. */
export const shortageOverMs = 10 * 60_000;

export interface Shortage {
  readonly resource: Resource;
  readonly text: string;
  readonly remedy: string;
  /** The time since the latest refusal. */
  readonly agoMs: number;
}

export class Shortages {
  readonly #log: NodeLogger;
  readonly #now: () => number;
  readonly #latest = new Map<string, { readonly resource: Resource; readonly at: number }>();
  readonly #files = new Map<string, () => string | undefined>();

  constructor(log: NodeLogger, now: () => number) {
    this.#log = log;
    this.#now = now;
  }

  /** Every kind of refusal since the start. */
  get all(): readonly Shortage[] {
    return Array.from(this.#latest, ([text, { resource, at }]) => ({
      resource,
      text,
      remedy: remedies[resource],
      agoMs: this.#now() - at,
    }));
  }

  /** The files that the node writes. The function of each file says why it is out of date, if it is. */
  get files(): ReadonlyMap<string, () => string | undefined> {
    return this.#files;
  }

  /** Records a refusal, and logs the first one. `text` identifies the kind of refusal, so it must not vary. */
  report(resource: Resource, text: string): void {
    const at = this.#now();
    const isKnown = at - (this.#latest.get(text)?.at ?? -Infinity) < shortageOverMs;
    this.#latest.set(text, { resource, at });
    if (!isKnown) this.#log.warn({}, `${text}: ${remedies[resource]}`);
  }

  /** Records that a server has closed a new connection. */
  refused(port: 'RPC' | 'DNS' | 'HTTP', lacking: 'descriptors' | 'connections'): void {
    this.report(
      lacking,
      `the ${port} port refuses connections, because it has run out of ${lacking}`,
    );
  }

  watchFile(path: string, fault: () => string | undefined = () => undefined): void {
    this.#files.set(path, fault);
  }
}
