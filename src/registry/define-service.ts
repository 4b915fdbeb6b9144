/** Declares a service: its name, and the schema of its metadata. */

import type { NoFields } from '../utils/every-field.ts';
import {
  checked,
  optional,
  orDefault,
  parseOptions,
  wholeNumber,
} from '../options/option-table.ts';
import type { OptionTable } from '../options/option-table.ts';
import { partitionsMetaKey } from '../model/services/partitions-meta.ts';
import { checkedBySchema } from '../node/messaging/payload-codec.ts';
import type { StandardSchema } from '../node/messaging/payload-codec.ts';
import type { ServiceMeta } from './api.ts';
import type { DefineServiceOptions, ServiceDefinition } from './service-definition.ts';
import { instancesMax, parseServiceName } from './options/service-values.ts';

const definitionOptions = {
  meta: {
    parse: optional(
      checked<StandardSchema>(
        (schema) => typeof Object(schema)['~standard']?.validate === 'function',
        'Give a Standard Schema, as Zod, Valibot or ArkType make them.',
      ),
    ),
  },
  minHealthy: { parse: orDefault(0, wholeNumber({ min: 0, max: instancesMax })) },
} satisfies OptionTable<DefineServiceOptions<StandardSchema>>;

/**
 * Defines a service by its name and the schema of its metadata. Pass the result to `register`, `resolve` or `watch` to
 * get typed metadata. A look-up with a definition skips any instance whose metadata does not match the schema.
 * `registry.stats()` counts the skipped instances in `metasRefused`.
 *
 * @throws FolkmootError `ERR_OPTION` for an invalid name or option.
 * @example
 * ```ts
 * const log = defineService('log', { minHealthy: 2 });
 * const instances = registry.resolve(log);
 * ```
 */
export function defineService<Schema extends StandardSchema>(
  name: string,
  options: DefineServiceOptions<Schema> & { readonly meta: Schema },
): ServiceDefinition<MetaIn<Schema>, MetaOut<Schema>>;
/**
 * Defines a service whose metadata has the type `Meta`. That type is only for the compiler, and another node can
 * register any metadata. Only a schema checks it at run time: `defineService(name, { meta: schema })`.
 */
export function defineService<Meta extends { readonly [Key in keyof Meta]: string } = ServiceMeta>(
  name: string,
  options?: DefineServiceOptions<never>,
): ServiceDefinition<Readonly<Meta>, Meta>;
// `ReturnType<typeof defineService>` reads the last signature, so that one has no type parameter.
export function defineService(
  name: string,
  options?: DefineServiceOptions<never>,
): ServiceDefinition;
export function defineService(
  name: string,
  options: DefineServiceOptions<StandardSchema> = {},
): ServiceDefinition<ServiceMeta, unknown> {
  const { meta: schema, minHealthy, ...uncopied } = parseOptions(definitionOptions, options);
  void (uncopied satisfies NoFields);
  return {
    kind: 'service',
    name: parseServiceName(name),
    minHealthy,
    parseMeta: (meta) => {
      if (schema === undefined) return meta;
      // A strict schema would refuse the key that Folkmoot adds.
      const { [partitionsMetaKey]: _partitions, ...own } = { ...meta };
      return checkedBySchema(schema, own);
    },
  };
}

type MetaIn<Schema> =
  Schema extends StandardSchema<infer In, unknown>
    ? unknown extends In
      ? ServiceMeta
      : TextsOf<In> extends infer Texts extends ServiceMeta
        ? Texts
        : ServiceMeta
    : never;

/** The schema's input type, with each value type changed to a string type. Metadata is always sent as strings. */
type TextsOf<In> = {
  readonly [Key in keyof In]: Extract<In[Key], string> extends infer Text extends string
    ? [Text] extends [never]
      ? string
      : Text
    : never;
};

type MetaOut<Schema> = Schema extends StandardSchema<unknown, infer Out> ? Out : never;
