/** Validates the settings for joining the gossip pool of a Consul cluster. */

import type { Tags } from '../../model/member.ts';
import { parseConsul, withConsulTags } from '../../node/options/consul-option.ts';
import type { NodeOptions } from '../../node/options/options.ts';
import { configError, named } from './config-error.ts';
import type { MergedConfig } from './config-source.ts';

/** @throws FolkmootError `ERR_OPTION` for an invalid setting, or for tags or a label that Consul does not allow. */
export function resolveConsul(
  merged: MergedConfig,
  node: { readonly name: string; readonly tags: Tags },
): Pick<NodeOptions, 'consul'> {
  const { config, origin } = merged;
  const { consulDatacenter: datacenter, consulSegment: segment } = config;
  if (datacenter === undefined) {
    if (segment === undefined) return {};
    throw configError(origin('consulSegment'), 'Give consul_datacenter too.');
  }
  const consul = { datacenter, segment };
  const membership = named(merged, 'consulDatacenter', () => parseConsul(consul, node.name));
  const tagsFrom = config.role === undefined ? 'tags' : 'role';
  named(merged, tagsFrom, () => withConsulTags(node.tags, membership));
  if (config.label !== undefined && config.label !== '') {
    throw configError(origin('label'), "Drop it: Consul's agents have no labels.");
  }
  return { consul };
}
