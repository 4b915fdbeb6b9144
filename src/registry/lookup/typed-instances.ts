/** Parses the metadata of instances with the schema of a service definition, and caches the result per instance. */

import type { NodeLogger } from '../../node/logger.ts';
import type { ServiceInstance } from '../api.ts';
import { withIdentityOf } from './identity.ts';
import type { ServiceDefinition } from '../service-definition.ts';

type AnyDefinition = ServiceDefinition<never, unknown>;

interface Typed {
  /** The parsed form of each instance. It is `undefined` if the metadata does not match the definition. */
  readonly instances: WeakMap<ServiceInstance, ServiceInstance<unknown> | undefined>;
  /** A cache for {@link TypedInstances.read}: the input and the result of the latest call. */
  latest?: {
    readonly of: readonly ServiceInstance[];
    readonly read: readonly ServiceInstance<unknown>[];
  };
}

export class TypedInstances {
  readonly #log: NodeLogger;
  readonly #byDefinition = new WeakMap<AnyDefinition, Typed>();
  #refused = 0;

  constructor(log: NodeLogger) {
    this.#log = log;
  }

  /** The number of instances whose metadata did not match a definition. */
  get refused(): number {
    return this.#refused;
  }

  /** Parses the metadata of the instances, and omits instances that do not match the definition. Caches the result. */
  read<Meta>(
    definition: ServiceDefinition<never, Meta>,
    instances: readonly ServiceInstance[],
  ): readonly ServiceInstance<Meta>[] {
    const typed = this.#typedBy(definition);
    // The cast is safe, because this definition's `parseMeta` produced the cached values.
    if (typed.latest?.of === instances)
      return typed.latest.read as readonly ServiceInstance<Meta>[];
    const read: ServiceInstance<Meta>[] = [];
    for (const instance of instances) {
      const known = this.one(definition, instance);
      if (known !== undefined) read.push(known);
    }
    typed.latest = { of: instances, read };
    return read;
  }

  /** Parses one instance. Returns `undefined` if its metadata does not match the definition. */
  one<Meta>(
    definition: ServiceDefinition<never, Meta>,
    instance: ServiceInstance,
  ): ServiceInstance<Meta> | undefined {
    const { instances: parsed } = this.#typedBy(definition);
    if (!parsed.has(instance)) parsed.set(instance, this.#parse(definition, instance));
    return parsed.get(instance) as ServiceInstance<Meta> | undefined;
  }

  #typedBy(definition: AnyDefinition): Typed {
    return this.#byDefinition.getOrInsertComputed(definition, () => ({ instances: new WeakMap() }));
  }

  #parse<Meta>(
    definition: ServiceDefinition<never, Meta>,
    instance: ServiceInstance,
  ): ServiceInstance<Meta> | undefined {
    try {
      const meta = definition.parseMeta(instance.meta);
      return withIdentityOf(instance, Object.freeze({ ...instance, meta }));
    } catch (error) {
      const { service, node, id } = instance;
      this.#refused += 1;
      this.#log.debug(
        { service, node, id, err: error },
        'the metadata of an instance does not match its definition',
      );
      return undefined;
    }
  }
}
