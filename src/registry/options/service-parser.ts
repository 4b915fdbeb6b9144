/** Validates a service before it is registered. If the service has a definition, also validates the metadata. */

import { errorMessage } from '../../utils/error-message.ts';
import { optionError } from '../../options/option-error.ts';
import type { ServiceInput, ServiceMeta } from '../api.ts';
import type { ServiceParser } from '../registry-parts.ts';
import type { ServiceDefinition } from '../service-definition.ts';
import { resolveNodeRecord, resolveService } from './service-options.ts';
import type { ServiceSetting } from './service-options.ts';

export function serviceParser(setting: ServiceSetting): ServiceParser {
  return {
    resolveService: (input) => resolveService(input, setting),
    resolveNodeRecord: (input) => resolveNodeRecord(input, setting),
    resolveDefined: (definition, input) => {
      assertMeta(definition, input);
      return resolveService(input, setting);
    },
  };
}

/** Throws if the metadata does not match the service definition. Clients would skip an instance with such metadata. */
function assertMeta(
  definition: ServiceDefinition<ServiceMeta, unknown>,
  { meta = {} }: ServiceInput,
): void {
  try {
    definition.parseMeta(meta);
  } catch (error) {
    const reason = errorMessage(error);
    throw optionError('meta', meta, `The definition of ${definition.name} refuses it: ${reason}.`);
  }
}
