/** How a registry looks after its entries on the server. A mirror changes that for its copies. */

export interface RenewalPolicy {
  /** The longest interval between renewals, in milliseconds. A third of the TTL applies if that is shorter. */
  renewMs(this: void): number;
  /** Whether entries that the server has lost are written again. */
  restores(this: void): boolean;
}

export const defaultRenewalPolicy: RenewalPolicy = {
  renewMs: () => Infinity,
  restores: () => true,
};
