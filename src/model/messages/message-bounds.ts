/** The fixed size limits of Serf and memberlist. */

/** Maximum size of a user event in Serf. No configuration can raise it. */
export const userEventBytesHardMax = 9216;

/** Maximum number of members that relay a copy of a query's answer. The number is encoded in one byte. */
export const relayFactorMax = 255;

/** Maximum number of parts in a compound message. The count is encoded in one byte. */
export const compoundPartsMax = 255;

/** Maximum size of a node's encoded tags in memberlist, including the leading magic byte. */
export const metaBytesMax = 512;
