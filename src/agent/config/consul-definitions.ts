/** Reads services and checks that are written in the format of Consul's configuration files. */

import { isObject } from '../../model/is-object.ts';
import { checkOfDefinition } from '../../ports/consul-http/check-body.ts';
import { serviceOfDefinition } from '../../ports/consul-http/service-body.ts';
import { errorMessage } from '../../model/error-message.ts';
import type { ServiceInput } from '../../registry/api.ts';
import { isText } from '../../registry/options/service-values.ts';
import type { DeclaredCheck } from './agent-config.ts';
import { configError } from './config-error.ts';

type Fields = Readonly<Record<string, unknown>>;

/** The parsing rules. Script checks are allowed, because a configuration file can run scripts anyway. */
const rules = { scriptChecks: true };

/** Parses a service. A definition with a `service` field is in Folkmoot's format. Any other is in Consul's format. */
export function declaredService(fields: Fields, where: string): ServiceInput {
  // The service is validated later, when the whole configuration is known.
  if ('service' in fields) return fields as unknown as ServiceInput;
  return converted(fields, where, (value) => serviceOfDefinition(value, rules));
}

export function declaredCheck(fields: Fields, where: string): DeclaredCheck {
  // Use the id as the default name. Consul's files may omit the name, but `checkOfDefinition` requires a name.
  const hasName = Object.keys(fields).some((key) => key.toLowerCase() === 'name');
  const named = hasName ? fields : { ...fields, name: fields['id'] ?? '' };
  return converted(named, where, (value) => checkOfDefinition(value, rules));
}

function converted<T>(fields: Fields, where: string, convert: (value: Fields) => T): T {
  try {
    return convert(withoutBlockLists(fields));
  } catch (cause) {
    // The parser's error messages are written for Consul's HTTP API. Reword them to suit a configuration file.
    const reason = errorMessage(cause)
      .replace(/^Request decode failed: (?:json: )?/, '')
      .replace(
        /^cannot unmarshal (\w+) into Go struct field \.(\w+) of type /,
        '$2 has the type $1, and has to be ',
      )
      .replace(/\[\]string$/, 'a list');
    const name = [fields['id'], fields['name']].find((text) => isText(text) && text !== '');
    throw configError(isText(name) ? `${where}: ${name}` : where, reason, cause);
  }
}

/** Replaces `[{…}]` with `{…}`. HCL-to-JSON converters wrap each block in an array, and Consul accepts both forms. */
function withoutBlockLists(fields: Fields): Fields {
  const entries = Object.entries(fields).map(([name, value]) => {
    if (isObject(value)) return [name, withoutBlockLists(value)];
    if (!Array.isArray(value) || !value.every(isObject)) return [name, value];
    const blocks = value.map(withoutBlockLists);
    if (name === 'check' && blocks.length > 1 && !('checks' in fields)) return ['checks', blocks];
    return [name, blocks.length === 1 && name.toLowerCase() !== 'checks' ? blocks[0] : blocks];
  });
  return Object.fromEntries(entries) as Fields;
}
