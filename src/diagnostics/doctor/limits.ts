/** The limits of an examination. */

/** Maximum number of members that one examination asks to dial back. */
export const peersMax = 64;
export const peersDefault = 8;
/** Maximum number of failed members that one examination tries to reach. */
export const missingMax = 8;
/**
 * Maximum number of other members' examinations that this node helps with at once. It answers further requests with
 * `busy`.
 */
export const visitsMax = 4;
/** Maximum number of name conflicts that are remembered. The oldest are forgotten first. */
export const conflictsMax = 64;
/** Total size of the largest gossip packets that memberlist sends. */
export const fullBytes = 1_400;
/** Size of a test message over TCP. Like a push/pull, it needs many packets. */
export const streamBytes = 20_000;
/** Time limit for a TCP connection, and for an answer over it. */
export const dialMsMax = 3_000;
/** How long to check whether packets with a wrong key or label are still arriving. */
export const watchMs = 2_500;
/** Timeout for an ack by UDP. After it, the ping counts as lost. */
export const pingMsMax = 1_000;
/** Number of pings of each size. Some loss is normal, so the check fails only if all of them are lost. */
export const pingTriesMax = 3;
/** Time limit for the answer to an echo query. Most answers take one or two gossip rounds. */
export const echoMsMax = 2_500;
/** Time limit for the answer to a visit query, which has to wait for the other member's own tests. */
export const visitMsMax = 12_000;
