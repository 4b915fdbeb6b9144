/** The defaults and limits of a DNS server. */

/** The limits of a DNS server. */
export interface DnsLimits {
  /**
   * Maximum size of a UDP response, even if the client accepts more. A larger response is truncated, which tells the
   * client to use TCP.
   */
  readonly udpBytesMax: number;
  /** Maximum number of TCP connections at one time. */
  readonly connectionsMax: number;
  /** Maximum time that a connection may stay open without sending a complete query. */
  readonly idleMs: number;
}

/** The default limits of a `DnsServer`. */
export const dnsLimits: DnsLimits = {
  udpBytesMax: 8_192,
  connectionsMax: 256,
  idleMs: 10_000,
};

/** Maximum time that a query waits for the node to become ready. It is shorter than a DNS resolver's timeout. */
export const readyMsMax = 900;

/** Maximum number of queries that wait for the node to become ready. Further queries get SERVFAIL at once. */
export const unreadyQueriesMax = 1_024;

/** Maximum size of a query. A name needs at most 255 bytes. The limit leaves room for EDNS options such as padding. */
export const queryBytesMax = 4_096;

/** Maximum number of questions and records in a query. Resolvers send one question and one EDNS record. */
export const queryRecordsMax = 8;

/** The default port, which is the same as that of Consul's DNS server. */
export const dnsPort = 8_600;

export const dnsDefaults = { domains: ['folkmoot'], datacenter: 'dc1', ttlSeconds: 1 } as const;

/** Maximum TTL of an answer: one day. */
export const ttlSecondsMax = 86_400;
