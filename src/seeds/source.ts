/** A source of seeds: something that can be asked where other members may be. */

/**
 * Gives addresses in the forms that `join` takes, such as `10.0.0.5`, `[fd00::5]:7946` or a host name. `signal`
 * is aborted when the answer is no longer wanted.
 */
export type LookUp = (signal: AbortSignal) => Promise<readonly string[]>;
