/** The formulas of memberlist and Serf that scale timeouts and counts with the size of the cluster. */

/** How many times a broadcast is sent: `mult × ceil(log10(n + 1))`, where `n` is the number of known nodes. */
export function retransmitLimit(mult: number, nodes: number): number {
  return mult * Math.ceil(Math.log10(nodes + 1));
}

/** Minimum suspicion timeout: `mult × max(1, log10 n) × interval`. The logarithm is truncated to three decimals. */
export function suspicionTimeoutMs(mult: number, nodes: number, intervalMs: number): number {
  const scale = Math.max(1, Math.log10(Math.max(1, nodes)));
  return Math.floor((mult * Math.floor(scale * 1000) * intervalMs) / 1000);
}

/**
 * Returns the timeout of a suspicion (Lifeguard). The timeout falls from `maxMs` to `minMs` as `confirmations` rises to
 * `wanted`. The curve is logarithmic, so the first confirmations have the largest effect.
 */
export function suspicionLengthMs(
  confirmations: number,
  wanted: number,
  range: { readonly minMs: number; readonly maxMs: number },
): number {
  if (wanted < 1) return range.minMs;
  const share = Math.log(confirmations + 1) / Math.log(wanted + 1);
  const length = Math.floor(range.maxMs - share * (range.maxMs - range.minMs));
  return Math.max(length, range.minMs);
}

/** The cluster size above which push/pulls become less frequent. */
const pushPullScaleThreshold = 32;

/** Scales the push/pull interval: × 1 for up to 32 nodes, × 2 for up to 64, × 3 for up to 128, and so on. */
export function pushPullIntervalMs(intervalMs: number, nodes: number): number {
  if (nodes <= pushPullScaleThreshold) return intervalMs;
  const steps = Math.ceil(Math.log2(nodes) - Math.log2(pushPullScaleThreshold));
  return intervalMs * (steps + 1);
}

/** Default lifetime of a query: `gossipInterval × mult × ceil(log10(n + 1))`. */
export function queryTimeoutMs(gossipIntervalMs: number, mult: number, nodes: number): number {
  return gossipIntervalMs * mult * Math.ceil(Math.log10(nodes + 1));
}
