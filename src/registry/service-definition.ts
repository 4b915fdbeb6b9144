/** The type of service definitions: a name, and the schema of the metadata. */

import type { StandardSchema } from '../node/messaging/payload-codec.ts';

/** The metadata of an instance: string keys and string values. */
export type ServiceMeta = Readonly<Record<string, string>>;

/** The definition of a service, as `defineService` returns it. */
export interface ServiceDefinition<
  MetaIn extends ServiceMeta = ServiceMeta,
  MetaOut = ServiceMeta,
> {
  readonly kind: 'service';
  readonly name: string;
  readonly minHealthy: number;
  /** Parses metadata with the definition's schema. Throws if the metadata is invalid. */
  readonly parseMeta: (meta: ServiceMeta) => MetaOut;
  /** This field does not exist at run time. It only carries the type `MetaIn` for the compiler. */
  readonly metaIn?: (meta: MetaIn) => void;
}

/** The options of `defineService`. */
export interface DefineServiceOptions<Schema extends StandardSchema> {
  /**
   * The metadata's schema: a synchronous Standard Schema (Zod, Valibot, ArkType) that takes an object of strings.
   * Default: any metadata is accepted.
   */
  readonly meta?: Schema;
  /** The default `minHealthy` for look-ups that use this definition. A look-up can override it. Default 0. */
  readonly minHealthy?: number;
}
