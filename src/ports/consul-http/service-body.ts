/** Converts a service from Consul's format to the registry's format. Omitted fields get Consul's defaults. */

import { isIPv6 } from 'node:net';

import type { TaggedAddress } from '../../model/services/service.ts';
import type { NamedService } from '../../registry/own-services/registration-types.ts';
import { definedFields } from '../../utils/every-field.ts';
import { isObject } from '../../utils/is-object.ts';
import {
  booleanAt,
  FieldError,
  fieldError,
  fieldName,
  fieldsOf,
  knownFields,
  listOf,
  mapAt,
  numberAt,
  refuseFields,
  textAt,
  textOf,
  textsAt,
} from './body-fields.ts';
import type { Fields } from './body-fields.ts';
import { checksOfService } from './check-body.ts';
import type { CheckRules } from './check-body.ts';
import { ConsulError } from './consul-request.ts';

const noMesh = 'Folkmoot has no service mesh';

const refusedFields: Readonly<Record<string, string>> = {
  Kind: noMesh,
  Proxy: noMesh,
  Connect: noMesh,
  SocketPath: 'Folkmoot has no services at Unix sockets: put the path into Meta',
  Ports: 'Folkmoot has one port for each service: give Port, and a service for each further port',
  Locality: 'Folkmoot has no localities: put the region into Meta, or give the agent a zone',
};

const serviceFields = knownFields([
  'ID',
  'Name',
  'Tags',
  'Address',
  'Port',
  'Meta',
  'Weights',
  'TaggedAddresses',
  'EnableTagOverride',
  'Check',
  'Checks',
  'Token',
  'Namespace',
  'Partition',
  ...Object.keys(refusedFields),
]);

const weightFields = knownFields(['Passing', 'Warning']);
const addressFields = knownFields(['Address', 'Port']);

type NotInConsul = 'zone' | 'mode' | 'restartGraceMs';

/**
 * Converts a service definition to the registry's format.
 *
 * @throws ConsulError 400. If Consul has a message for the same mistake, the error uses that message.
 */
export function serviceOfDefinition(value: unknown, rules: CheckRules): NamedService {
  const fields = fieldsOf(value, serviceFields);
  refuseFields(fields, refusedFields);
  if (asksForSidecar(value)) throw new ConsulError(400, `${noMesh} (Connect)`);
  const name = textAt(fields, 'Name');
  if (name === '') throw new ConsulError(400, 'Missing service name');
  const id = textAt(fields, 'ID') || name;
  const address = textAt(fields, 'Address');
  if (isAnyAddress(address)) {
    throw fieldError(fields, 'Address', 'Invalid service address');
  }
  const taggedAddresses = addressesOf(fields);
  const checks = [fields.get('check'), ...listOf(fields.get('checks') ?? [], 'Checks')];
  return definedFields<Omit<NamedService, NotInConsul>>({
    service: name,
    id,
    port: numberAt(fields, 'Port'),
    address: withoutBrackets(address) || undefined,
    tags: textsAt(fields, 'Tags'),
    meta: metaOf(fields),
    ...weightsOf(fields),
    taggedAddresses: Object.keys(taggedAddresses).length > 0 ? taggedAddresses : undefined,
    enableTagOverride: booleanAt(fields, 'EnableTagOverride') || undefined,
    checks: checksOfService(
      checks.map((check) => check ?? {}),
      { id, name },
      rules,
    ),
  });
}

export function isAnyAddress(address: string): boolean {
  return address === '0.0.0.0' || address === '::' || address === '[::]';
}

/** People write an IPv6 address as in a URL, and Consul does not check it. */
function withoutBrackets(address: string): string {
  const [, inner = ''] = /^\[(.*)\]$/.exec(address) ?? [];
  return isIPv6(inner) ? inner : address;
}

/** Whether a service definition asks for a sidecar proxy. Even an empty `Connect: { SidecarService: {} }` counts. */
function asksForSidecar(definition: unknown): boolean {
  const at = (value: unknown, name: string): unknown =>
    Object.entries(isObject(value) ? value : {}).find(([key]) => fieldName(key) === name)?.[1];
  return isObject(at(at(definition, 'connect'), 'sidecarservice'));
}

function weightsOf(fields: Fields): { weight: number; warningWeight: number | undefined } {
  if (!fields.has('weights')) return { weight: 1, warningWeight: undefined };
  const weights = fieldsOf(fields.get('weights'), weightFields);
  const [weight, warningWeight] = [numberAt(weights, 'Passing'), numberAt(weights, 'Warning')];
  if (weight < 1)
    throw new FieldError('Invalid Weights: Passing must be greater than 0', 'Passing', weight);
  if (warningWeight < 0) {
    throw fieldError(
      weights,
      'Warning',
      'Invalid Weights: Warning must be greater or equal than 0',
    );
  }
  return { weight, warningWeight };
}

function metaOf(fields: Fields): Readonly<Record<string, string>> {
  const meta = [...mapAt(fields, 'Meta')].map(([key, given]) => {
    const value = textOf(given, 'Meta');
    if (/^[\w-]+$/.test(key)) return [key, value] as const;
    const text = `Couldn't load metadata pair ('${key}', '${value}'): Key contains invalid characters`;
    throw new ConsulError(400, `Invalid Service Meta: ${text}`);
  });
  return Object.fromEntries(meta);
}

function addressesOf(fields: Fields): Readonly<Record<string, TaggedAddress>> {
  const addresses = [...mapAt(fields, 'TaggedAddresses')].map(([tag, value]) => {
    const tagged = fieldsOf(value ?? {}, addressFields);
    return [tag, { address: textAt(tagged, 'Address'), port: numberAt(tagged, 'Port') }] as const;
  });
  return Object.fromEntries(addresses);
}
