/** The limits of one run of `folkmoot doctor` (an examination). */

/** Maximum number of members that one run of `folkmoot doctor` asks to connect back to this node. */
export const peersMax = 64;
export const peersDefault = 8;
/** Maximum number of failed members that one run of `folkmoot doctor` tries to reach. */
export const missingMax = 8;
/** Maximum number of concurrent connection tests that this node runs for other members. Further requests get `busy`. */
export const visitsMax = 4;
/** Maximum number of name conflicts that are remembered. The oldest are forgotten first. */
export const conflictsMax = 64;
/** Size of a test message over TCP. Like a real push/pull, the message needs many packets. */
export const streamBytes = 20_000;
/** Maximum time to wait for a TCP connection, or for an answer on that connection. */
export const dialMsMax = 3_000;
/** How long `folkmoot doctor` watches for more packets with a wrong encryption key or label. */
export const watchMs = 2_500;
/** Maximum time to wait for an ack by UDP. After this time, the ping counts as lost. */
export const pingMsMax = 1_000;
/** Maximum number of test pings per packet size. The check fails only if all these pings are lost. */
export const pingTriesMax = 3;
/** Maximum time to wait for the answer to the test query `echoQuery`. An answer usually takes 1 or 2 gossip rounds. */
export const echoMsMax = 2_500;
/** Maximum time to wait for another member to test its connection to this node and report the result. */
export const visitMsMax = 12_000;
