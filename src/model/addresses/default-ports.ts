/** The default ports of Serf and Consul, which Folkmoot uses too. */

export const portMax = 65_535;

/** The default port for gossip, for both UDP and TCP. */
export const gossipPort = 7_946;

/** The default port for gossip in Consul's LAN pool. */
export const consulGossipPort = 8_301;

export const rpcPort = 7_373;
