/** The steps between a loaded configuration and the start of the node. `folkmoot validate` takes them too. */

import { errorMessage } from '../../utils/error-message.ts';
import type { NodeOptions } from '../../node/options/node-options.ts';
import { parseTags } from '../../node/options/option-values.ts';
import { resolveOptions } from '../../node/options/options.ts';
import type { ResolvedOptions } from '../../node/options/options.ts';
import { withRegistryTag } from '../../registry/options/registry-tag.ts';
import { configError } from '../config/config-error.ts';
import { keyNaming } from '../config/config-keys.ts';
import type { ResolvedAgent } from '../config/resolve-config.ts';
import { withSeeds } from './joining.ts';

/** Throws the errors that stop a start, although a reload applies the rest of such a configuration. */
export function refuseFaults({ handlers, registry }: ResolvedAgent): void {
  const fault = handlers.fault ?? registry?.conflict;
  if (fault !== undefined) throw fault;
}

/**
 * Reads the keyring file, and returns the options of the agent's node.
 *
 * @throws FolkmootError if the node or its registry could not start with them.
 */
export function startOptions(
  { node, join, registry, tagsFile, discovery }: ResolvedAgent,
  more: NodeOptions,
): ResolvedOptions {
  const resolved = resolveOptions({ ...node, ...more }, undefined, keyNaming);
  const options = withSeeds(resolved, join, discovery !== undefined);
  if (registry === undefined) return options;
  try {
    parseTags(withRegistryTag(options.runtime.engine.tags, Date.now()));
  } catch (cause) {
    const text = `the registry adds its own tag. ${errorMessage(cause)}`;
    throw configError(tagsFile ?? 'tags', text, cause);
  }
  return options;
}
