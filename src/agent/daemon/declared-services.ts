/** Registers the configured services and checks when the agent starts, and updates them at each reload. */

import { isDeepStrictEqual } from 'node:util';

import { errorMessage } from '../../utils/error-message.ts';
import type { Registration, ServiceChange, ServiceInput } from '../../registry/api.ts';
import type { NamedCheck } from '../../registry/own-services/registration-types.ts';
import { ignoreDeregistered } from '../../registry/own-services/registration-calls.ts';
import { serviceDefaults } from '../../registry/options/service-options.ts';
import type { ServiceRegistry } from '../../registry/service-registry.ts';
import { configError } from '../config/config-error.ts';
import { byId } from '../config/judge-services.ts';
import type { Declarations } from '../config/judge-services.ts';
import { inBatches } from './in-batches.ts';
import { withAddedChecks } from './stored-services.ts';

/** The ids of the services and checks that were added, removed or changed. */
export interface ChangedIds {
  readonly added: string[];
  readonly removed: string[];
  readonly changed: string[];
}

export type DeclaringRegistry = Pick<ServiceRegistry, 'register' | 'registrations'> & {
  readonly own: Pick<ServiceRegistry['own'], 'get' | 'check' | 'putCheck' | 'removeCheck'>;
};

interface Declared {
  readonly registration: Registration;
  readonly input: ServiceInput;
}

export class DeclaredServices {
  readonly #registry: DeclaringRegistry;
  readonly #zone: string;
  readonly #services = new Map<string, Declared>();
  readonly #nodeChecks = new Map<string, NamedCheck>();
  /** The configured services and checks that {@link follow} is applying at the moment. */
  #next: Declarations | undefined;

  constructor(registry: DeclaringRegistry, zone: string) {
    this.#registry = registry;
    this.#zone = zone;
  }

  /** The services and checks that are currently registered from the configuration. */
  get present(): Declarations {
    const { registrations } = this.#registry;
    const live = [...this.#services.values()].filter(
      ({ registration }) => registrations.get(registration.id) === registration,
    );
    const { services = [], nodeChecks = [] } = this.#next ?? {};
    // Include the services that `follow` is still registering, because the agent might save its state in the meantime.
    // The agent treats any service that is missing from this list as a client's service.
    const inputs = new Map([...byId(live.map(({ input }) => input)), ...byId(services)]);
    return {
      services: [...inputs.values()],
      nodeChecks: [...this.#nodeChecks.values(), ...nodeChecks],
    };
  }

  /** Marks restored services and checks as up to date, so that {@link follow} does not register them again. */
  adopt({ services, nodeChecks }: Declarations): void {
    for (const [id, input] of byId(services)) {
      const registration = this.#registry.registrations.get(id);
      if (registration !== undefined) this.#services.set(id, { registration, input });
    }
    for (const check of nodeChecks) this.#nodeChecks.set(check.name, check);
  }

  /**
   * Registers, updates and deregisters services and checks to match the configuration. A service that a client
   * registered stays unchanged, unless a configured service has the same id. If the registry refuses a change, the
   * other changes are still made.
   *
   * @throws FolkmootError `ERR_OPTION`, naming the first service or check that was refused, and why.
   */
  async follow(declarations: Declarations): Promise<ChangedIds> {
    this.#next = declarations;
    try {
      return await this.#follow(declarations);
    } finally {
      this.#next = undefined;
    }
  }

  async #follow({ services, nodeChecks }: Declarations): Promise<ChangedIds> {
    const wanted = byId(services);
    const changes: ChangedIds = {
      added: [],
      removed: await this.#remove(wanted, nodeChecks),
      changed: [],
    };
    const refusals: Error[] = [];
    const attempt = async (where: string, id: string, follow: () => Promise<Change>) => {
      try {
        const what = await follow();
        if (what !== undefined) changes[what].push(id);
      } catch (cause) {
        refusals.push(configError(`${where}: ${id}`, errorMessage(cause), cause));
      }
    };
    for (const check of nodeChecks) {
      await attempt('checks', check.name, () => this.#followCheck(check));
    }
    const outcomes = await this.#followServices(wanted);
    for (const [id, input] of wanted) {
      const outcome = outcomes.get(id);
      // A service may need what another has given up meanwhile: the id of a check, or room within a limit.
      await attempt('services', id, async () =>
        outcome === 'refused' ? this.#followService(id, input) : outcome,
      );
    }
    if (refusals[0] !== undefined) throw refusals[0];
    return changes;
  }

  /** Changes the services together. One that takes over the id of another's check goes later, or it would get another id. */
  async #followServices(
    wanted: ReadonlyMap<string, ServiceInput>,
  ): Promise<ReadonlyMap<string, Change | 'refused'>> {
    const outcomes = new Map<string, Change | 'refused'>();
    const rest = new Map(wanted);
    const isStillHeld = (checkId: string): boolean => {
      const holder = this.#registry.own.check(checkId)?.registration;
      const next = holder && rest.get(holder.id);
      return next !== undefined && !checkIdsOf(next).includes(checkId);
    };
    const follow = async ([id, input]: readonly [string, ServiceInput]): Promise<void> => {
      outcomes.set(id, await this.#followService(id, input).catch(() => 'refused' as const));
      rest.delete(id);
    };
    while (rest.size > 0) {
      const free = [...rest].filter(([, input]) => !checkIdsOf(input).some(isStillHeld));
      if (free.length === 0) break;
      await inBatches(free, follow);
    }
    // The rest exchange ids in a circle, so each gives up its old checks before it takes the new ones.
    const circle = [...rest];
    const without = circle.flatMap(([id, input]): [string, ServiceInput][] => {
      const checks = (input.checks ?? []).filter(
        (check) => !checkIdsOf({ checks: [check] }).some(isStillHeld),
      );
      return this.#services.has(id) ? [[id, { ...input, checks }]] : [];
    });
    await inBatches(without, follow);
    await inBatches(circle, follow);
    return outcomes;
  }

  async #remove(
    services: ReadonlyMap<string, ServiceInput>,
    nodeChecks: readonly NamedCheck[],
  ): Promise<string[]> {
    // Keep a service only if both its id and its name are unchanged.
    const gone = [...this.#services].filter(
      ([id, { input }]) => services.get(id)?.service !== input.service,
    );
    const removed = await inBatches(gone, async ([id, { registration }]) => {
      await registration.deregister();
      this.#services.delete(id);
      return id;
    });
    for (const name of this.#nodeChecks.keys()) {
      if (nodeChecks.some((check) => check.name === name)) continue;
      await this.#registry.own.removeCheck(name);
      this.#nodeChecks.delete(name);
      removed.push(name);
    }
    return removed;
  }

  async #followCheck(check: NamedCheck): Promise<Change> {
    const { own } = this.#registry;
    // Treat the check as new if a client has deregistered it.
    const known = own.check(check.name) && this.#nodeChecks.get(check.name);
    if (isDeepStrictEqual(known, check)) return undefined;
    await own.putCheck('', check);
    this.#nodeChecks.set(check.name, check);
    return known === undefined ? 'added' : 'changed';
  }

  async #followService(id: string, input: ServiceInput): Promise<Change> {
    const registry = this.#registry;
    const registration = registry.registrations.get(id);
    const known = this.#services.get(id);
    // Register the service if it is new, or if its registration was removed or replaced, for example by a client.
    if (known === undefined || known.registration !== registration) {
      this.#services.set(id, { registration: await replace(registry, input, this.#zone), input });
      return 'added';
    }
    if (isDeepStrictEqual(known.input, input)) return undefined;
    const saved = registry.own.get(id)?.saved;
    await known.registration.update({
      ...changeTo(saved === undefined ? input : withAddedChecks(input, saved), this.#zone),
      // Set the mode only if `mode` has changed in the configuration. An operator may have put the service into
      // maintenance, and a reload must not undo that.
      ...(input.mode !== known.input.mode && { mode: input.mode ?? 'serving' }),
    });
    this.#services.set(id, { ...known, input });
    return 'changed';
  }
}

type Change = 'added' | 'changed' | undefined;

/** The ids that a service's checks ask for. */
function checkIdsOf({ checks = [] }: Pick<ServiceInput, 'checks'>): readonly string[] {
  return checks.flatMap(({ id, name }) => id ?? name ?? []);
}

/**
 * Registers a service, or updates the registration that has the same id. If that registration has a different service
 * name, this function deregisters it and creates a new registration.
 */
export async function replace(
  registry: Pick<DeclaringRegistry, 'register' | 'registrations'>,
  input: ServiceInput,
  zone: string,
): Promise<Registration> {
  const { service, id = service, mode } = input;
  const known = registry.registrations.get(id);
  if (known?.service !== service) {
    await known?.deregister();
    return registry.register(input);
  }
  const change = { ...changeTo(input, zone), ...(mode !== undefined && { mode }) };
  const updated = await known.update(change).then(() => known, ignoreDeregistered);
  return updated ?? registry.register(input);
}

// With `null`, the grace period is the agent's default, and not the library's 0.
const agentDefaults: typeof serviceDefaults = { ...serviceDefaults, restartGraceMs: null };
const { mode: _defaultMode, ...changeDefaults } = agentDefaults;

/** Builds an update that sets every field except the mode. A field that is missing in `input` gets its default. */
function changeTo(input: ServiceInput, zone: string): ServiceChange {
  const { service: _service, id: _id, mode: _mode, ...given } = input;
  return { ...changeDefaults, zone, ...given };
}
