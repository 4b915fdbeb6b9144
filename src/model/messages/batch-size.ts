/** How large a packet may be. One message may need all of `packetBytesMax`, but a batch can always be split. */

/** memberlist's packet size, and the default of `packetBytesMax`. */
export const packetBytesDefault = 1_400;

/** QUIC's size (RFC 9000, section 14). With its headers, it fits the MTU of 1,280 that IPv6 and most tunnels offer. */
const tunnelBytes = 1_200;

/** The maximum size of a packet with several messages. Whoever raises `packetBytesMax` knows that the path takes it. */
export function batchBytesMax(packetBytesMax: number): number {
  return packetBytesMax > packetBytesDefault
    ? packetBytesMax
    : Math.min(packetBytesMax, tunnelBytes);
}
