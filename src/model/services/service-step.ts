/** The history of services, as the web page and the command line show it. */

/** One line of the history: a change of an instance, or many changes that belong together, such as a deploy. */
export interface ServiceStep {
  /** The position of the step's first change in the history. */
  readonly index: number;
  /** When this node saw the first change, in Unix milliseconds. */
  readonly at: number;
  /** The name of the service, or a text such as `3 services`. */
  readonly name: string;
  /** Whether `name` is that of a service. */
  readonly isOneService: boolean;
  /** The status of the instances after the step: also `gone`, `changed` for a sound deploy, and `warning` for a restart loop. */
  readonly status: string;
  readonly text: string;
  /** All its services, nodes and ids, if the reader has asked for them. The text names only a few. */
  readonly names?: readonly string[];
}

/** Maximum number of steps that one request for the history of services returns. */
export const serviceStepsMax = 2_000;
