/** The names and types of the fields that a filter expression can select in a response. */

/** The type of a field. The type determines which operators a filter may apply to the field. */
export type FieldType =
  | { readonly kind: 'text' | 'integer' | 'boolean' | 'texts' }
  /** A map with arbitrary keys. All its values have the type `value`. */
  | { readonly kind: 'map'; readonly value: FieldType }
  | { readonly kind: 'struct'; readonly fields: FilterFields }
  /** An array of objects. An expression matches the array if it matches at least one object. */
  | { readonly kind: 'list'; readonly fields: FilterFields };

export type FilterFields = Readonly<Record<string, FieldType>>;

const text: FieldType = { kind: 'text' };
const integer: FieldType = { kind: 'integer' };
const boolean: FieldType = { kind: 'boolean' };
const texts: FieldType = { kind: 'texts' };
const textMap: FieldType = { kind: 'map', value: text };
const addresses: FieldType = {
  kind: 'map',
  value: { kind: 'struct', fields: { Address: text, Port: integer } },
};
const weights: FieldType = { kind: 'struct', fields: { Passing: integer, Warning: integer } };

const node: FilterFields = {
  ID: text,
  Node: text,
  Address: text,
  Datacenter: text,
  TaggedAddresses: textMap,
  Meta: textMap,
};

const service: FilterFields = {
  Kind: text,
  ID: text,
  Service: text,
  Tags: texts,
  Address: text,
  TaggedAddresses: addresses,
  Meta: textMap,
  Port: integer,
  Weights: weights,
  EnableTagOverride: boolean,
};

const check: FilterFields = {
  Node: text,
  CheckID: text,
  Name: text,
  Status: text,
  Notes: text,
  Output: text,
  ServiceID: text,
  ServiceName: text,
  ServiceTags: texts,
  Type: text,
};

/** The fields that a filter can select, for each kind of item that the endpoints list. */
export const filterFields = {
  node,
  service,
  check,
  /** The filterable fields of an item of `catalog/service`. */
  catalogService: {
    ID: text,
    Node: text,
    Address: text,
    Datacenter: text,
    TaggedAddresses: textMap,
    NodeMeta: textMap,
    ServiceKind: text,
    ServiceID: text,
    ServiceName: text,
    ServiceTags: texts,
    ServiceAddress: text,
    ServiceTaggedAddresses: addresses,
    ServiceMeta: textMap,
    ServicePort: integer,
    ServiceWeights: weights,
    ServiceEnableTagOverride: boolean,
  },
  /** The filterable fields of an item of `health/service`. */
  entry: {
    Node: { kind: 'struct', fields: node },
    Service: { kind: 'struct', fields: service },
    Checks: { kind: 'list', fields: check },
  },
  /** The filterable fields of an item of `internal/ui/nodes`. */
  nodeInfo: {
    ID: text,
    Node: text,
    Address: text,
    TaggedAddresses: textMap,
    Meta: textMap,
    Services: { kind: 'list', fields: service },
    Checks: { kind: 'list', fields: check },
  },
} as const satisfies Readonly<Record<string, FilterFields>>;
