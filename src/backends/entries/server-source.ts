/** Provides health check outputs and statistics for a registry that uses Consul, etcd or ZooKeeper. */

import { FolkmootError } from '../../model/error.ts';
import { noInstance } from '../../registry/member-source.ts';
import type { AskRegistrar } from '../../registry/own-services/registrar-client.ts';
import type { RegistrySource } from '../../registry/registry-parts.ts';
import { parseText } from '../../registry/options/service-values.ts';
import type { ServerView } from './server-view.ts';

/** Maximum length of a service name in a lookup, in bytes. */
const nameBytesMax = 1_024;

export interface ServerSourceOptions {
  readonly product: string;
  readonly view: ServerView;
  readonly ask: AskRegistrar;
  /** The node name under which this registry writes its entries. */
  readonly self: string;
}

export function serverSource({ product, view, ask, self }: ServerSourceOptions): RegistrySource {
  return {
    // Lookups accept any name, because other software may register names that Folkmoot would refuse.
    parseName: (name) => parseText('service', name, { bytesMin: 1, bytesMax: nameBytesMax }),
    outputs: async (node, id) => {
      const isOwn = node === self && view.isOwn(id);
      if (isOwn) return ask('read the outputs of checks', () => ({ kind: 'outputs', id }));
      const entry = view.find(node, id);
      if (entry === undefined) throw noInstance(node, id);
      return { outputs: entry.outputs };
    },
    stats: () => Promise.resolve({ ...noGossip, ...view.sizes }),
    ended: (service) => {
      const message = `${service} will not change any more: the registry on ${product} is closed.`;
      return new FolkmootError('ERR_STATE', message, { state: 'closed' });
    },
  };
}

/** The statistics that apply only to gossip. They are all 0 for a registry that uses a server. */
const noGossip = {
  bytes: 0,
  tombstones: 0,
  peers: 0,
  packetsSent: 0,
  packetBytesSent: 0,
  pulls: 0,
  digests: 0,
  epochRaises: 0,
  gaps: 0,
  refused: 0,
};
