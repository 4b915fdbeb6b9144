/** Validates the settings for joining the gossip pool of a Consul cluster. */

import type { Tags } from '../../model/members/member.ts';
import { readOptions } from '../../options/option-table.ts';
import {
  consulMembership,
  consulOptions,
  withConsulTags,
} from '../../node/options/consul-option.ts';
import type { ConsulMemberInput } from '../../node/options/consul-option.ts';
import { configError, named } from './config-error.ts';
import type { MergedConfig } from './config-source.ts';
import { optionsOf } from './resolve-options.ts';

/** @throws FolkmootError `ERR_OPTION` for an invalid setting, or for tags or a label that Consul does not allow. */
export function resolveConsul(
  merged: MergedConfig,
  node: { readonly name: string; readonly tags: Tags },
): ConsulMemberInput | undefined {
  const { config, origin } = merged;
  if (config.consulDatacenter === undefined) {
    if (config.consulSegment === undefined) return undefined;
    throw configError(origin('consulSegment'), 'Give consul_datacenter too.');
  }
  const consul = optionsOf<ConsulMemberInput>(merged, consulOptions);
  const membership = consulMembership(readOptions(consulOptions, consul), node.name);
  const tagsFrom = config.role === undefined ? 'tags' : 'role';
  named(merged, tagsFrom, () => withConsulTags(node.tags, membership));
  if (config.label !== undefined && config.label !== '') {
    throw configError(origin('label'), "Drop it: Consul's agents have no labels.");
  }
  return consul;
}
