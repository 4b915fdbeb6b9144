/** The fixed size limits of Serf and memberlist. */

/** Serf's hard limit on the size of user events, whatever its configuration. */
export const userEventBytesHardMax = 9216;

/** How many members can relay a copy of an answer; the number is encoded in one byte. */
export const relayFactorMax = 255;

/** Maximum number of parts in a compound message. The count is encoded in one byte. */
export const compoundPartsMax = 255;

/** Maximum size of a node's encoded tags in memberlist, including the leading magic byte. */
export const metaBytesMax = 512;
