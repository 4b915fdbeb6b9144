/** Opens a DNS server for the members of a cluster. If the node has a registry, the server also resolves services. */

import type { Address } from '../../model/addresses/address.ts';
import type { FolkmootNode } from '../../node/api.ts';
import { internalsOf } from '../../node/internals.ts';
import type { Registry, ServiceInstance } from '../../registry/api.ts';
import type { ServiceRegistry } from '../../registry/service-registry.ts';
import { dnsLimits } from './dns-limits.ts';
import { DnsServer } from './dns-server.ts';
import { MemberNames } from './member-names.ts';
import type { DnsAnswer, DnsQuestion } from './message.ts';
import { whenReady } from './when-ready.ts';
import { Zone } from './zone.ts';
import type { ZoneOptions } from './zone.ts';

const none: readonly ServiceInstance[] = [];

/** The servers of a node share one index, which ends with the node. */
const indexes = new WeakMap<FolkmootNode, MemberNames>();

function memberNamesOf(node: FolkmootNode): MemberNames {
  const known = indexes.get(node);
  if (known !== undefined) return known;
  const members = new MemberNames(node.members.values());
  internalsOf(node).feed.members$.subscribe((name) => members.set(name, node.members.get(name)));
  indexes.set(node, members);
  return members;
}

/** @throws FolkmootError `ERR_BIND` */
export async function openDns(
  node: FolkmootNode,
  listen: Address,
  options: ZoneOptions,
): Promise<DnsServer> {
  const zone = new Zone(options);
  const internals = internalsOf(node);
  // Fetch the registry again on every query, because a program might close its registry and open a new registry.
  const registry = (): ServiceRegistry | undefined =>
    internals.openRegistry as ServiceRegistry | undefined; // Safe cast: `createRegistry` sets `openRegistry`.
  const resolve = ((service: string) => registry()?.resolve(service) ?? []) as Registry['resolve'];
  const listed = (service: string): readonly ServiceInstance[] =>
    registry()?.listed(service) ?? none;
  const members = memberNamesOf(node);
  const answer = (question: DnsQuestion): DnsAnswer =>
    zone.answer(question, {
      self: node.local,
      members,
      resolve,
      services: () => registry()?.services.keys() ?? [],
      listed,
      now: Date.now(),
    });
  const answerWhenReady = whenReady(() => registry() ?? node, answer);
  const server = new DnsServer(
    listen,
    answerWhenReady,
    dnsLimits,
    (rcode) => internals.requests.answered('dns', rcode),
    (lacking) => internals.shortages.refused('DNS', lacking),
  );
  await server.open();
  internals.onClose.add(server, () => void server.close()); // `close` never rejects.
  return server;
}
