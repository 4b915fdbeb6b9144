/** The limits of an examination. */

/** Maximum number of members that one examination asks to dial back. */
export const peersMax = 64;
export const peersDefault = 8;
/** Maximum number of failed members that one examination tries to reach. */
export const missingMax = 8;
/**
 * Maximum number of other members' examinations that this node takes part in at once. Further ones
 * get the answer that it is busy.
 */
export const visitsMax = 4;
/** Maximum number of name conflicts that are remembered. The oldest are forgotten first. */
export const conflictsMax = 64;
/** Total size of the largest gossip packets that memberlist sends. */
export const fullBytes = 1_400;
/** Size of a TCP message that needs at least a dozen packets on any network, as a push/pull does. */
export const streamBytes = 20_000;
/** Time limit for a TCP connection, and for an answer over it. */
export const dialMsMax = 3_000;
/** How long to watch whether packets that were dropped earlier still arrive. */
export const watchMs = 2_500;
/** Time limit for an ack by UDP. After that it counts as lost. */
export const pingMsMax = 1_000;
/**
 * Number of packets tried of each size. Some loss is normal: only if all of them are lost does the
 * check fail.
 */
export const pingTriesMax = 3;
/** Time limit for the answer to an echo query. Most answers take one or two gossip rounds. */
export const echoMsMax = 2_500;
/** Time limit for the answer to a visit query, which has to wait for the other member's own tests. */
export const visitMsMax = 12_000;
