/** Manages the configured services and the services that clients register. Restores both kinds after a restart. */

import { uptime } from 'node:os';

import { filter } from 'rxjs';

import { errorMessage } from '../../model/error-message.ts';
import { nodeRecordService } from '../../model/service.ts';
import type { FolkmootNode } from '../../node/api.ts';
import type { NodeLogger } from '../../node/logger.ts';
import type { Registration, ServiceInput, ServiceInstance } from '../../registry/api.ts';
import { createRegistry } from '../../registry/create-registry.ts';
import type { SavedService } from '../../registry/saved-service.ts';
import type { ServiceChanges } from '../../registry/service-index.ts';
import type { ServiceRegistry } from '../../registry/service-registry.ts';
import type { RegistryPlan } from '../config/resolve-registry.ts';
import type { Closers } from './closers.ts';
import { DeclaredServices, replace } from './declared-services.ts';
import { isOfClient, keptServices, restorationOf } from './kept-services.ts';
import type { KeptService } from './kept-services.ts';
import { RegistrationsFile } from './registrations-file.ts';
import { Saver } from './saver.ts';

export { RegistrationsFile };

/**
 * The grace period for a restart. It begins when the agent stops without leaving the cluster. During this period, other
 * members keep the agent's services.
 */
const restartGraceMs = 5_000;

export interface ServicesSetting {
  readonly node: FolkmootNode;
  readonly plan: RegistryPlan;
  /** The file that stores the clients' registrations; `undefined` if they are not stored. */
  readonly file: RegistrationsFile | undefined;
  readonly log: NodeLogger;
  readonly closers: Closers;
}

export class AgentServices {
  readonly registry: ServiceRegistry;
  readonly declared: DeclaredServices;
  readonly #setting: ServicesSetting;
  /** The services that were restored after a restart, and that no client has registered again yet. */
  readonly #restored = new WeakSet<Registration>();

  /**
   * Opens the registry and registers all services. The registry closes when the node closes.
   *
   * @throws FolkmootError `ERR_OPTION` if the registry refuses a configured service.
   */
  static async open(setting: ServicesSetting): Promise<AgentServices> {
    const { node, plan, file } = setting;
    const registry = await createRegistry(node, { zone: plan.zone, limits: plan.limits });
    const services = new AgentServices(registry as ServiceRegistry, setting); // `createRegistry` returns this type.
    if (file === undefined) {
      await services.declared.follow(plan);
      services.#warnOfForgetting();
    } else {
      await services.#restore(file);
      services.#keepIn(file);
    }
    return services;
  }

  private constructor(registry: ServiceRegistry, setting: ServicesSetting) {
    this.registry = registry;
    this.declared = new DeclaredServices(registry, setting.plan.zone);
    this.#setting = setting;
  }

  /**
   * Registers a service for an RPC client. If a service with the same id was restored from disk, the new service
   * replaces it without an error. Client scripts can therefore register their services again after each agent restart.
   */
  async register(input: ServiceInput): Promise<Registration> {
    const { registry } = this;
    const known = registry.registrations.get(input.id ?? input.service);
    if (known === undefined || !this.#restored.has(known)) return registry.register(input);
    registry.judge(input);
    this.#restored.delete(known);
    return replace(registry, input, this.#setting.plan.zone);
  }

  async #restore(file: RegistrationsFile): Promise<void> {
    const { plan, log } = this.#setting;
    const { savedAt, services } = file.take();
    const { declared, registered, scripts } = restorationOf(services, {
      declarations: plan,
      scriptChecks: plan.scriptChecks,
      hasRebooted: savedAt < Date.now() - uptime() * 1_000,
    });
    for (const name of scripts) {
      log.warn({ check: name }, 'a script check is not restored: enable_script_checks is not set');
    }
    this.registry.own.restartGraceMs = restartGraceMs;
    const first = await this.#resume(declared);
    const hasNodeRecord = first.some(({ service }) => service === nodeRecordService);
    this.declared.adopt({ ...plan, ...(!hasNodeRecord && { nodeChecks: [] }) });
    // Register the configured services first, so that the clients' services cannot use up the registry's capacity.
    await this.declared.follow(plan);
    const others = await this.#resume(registered);
    for (const registration of others) this.#restored.add(registration);
    if (others.length > 0) log.info({}, `Restored ${others.length} service(s) from ${file.path}`);
    if (first.length + others.length < declared.length + registered.length) file.keepCopy();
  }

  /** Restores services, and resolves to the registrations that the registry accepted. */
  async #resume(services: readonly SavedService[]): Promise<readonly Registration[]> {
    const refused = new Map<string, string[]>();
    const resumed = services.map((saved) =>
      this.registry.own.resume(saved).catch((error: unknown) => {
        const reason = errorMessage(error);
        refused.set(reason, [...(refused.get(reason) ?? []), saved.input.id]);
      }),
    );
    const registrations = await Promise.all(resumed);
    for (const [reason, [id, ...more]] of refused) {
      const fields = { id, ...(more.length > 0 && { more: more.length }), reason };
      this.#setting.log.warn(fields, 'a service is not restored');
    }
    return registrations.filter((registration) => registration !== undefined);
  }

  #keepIn(file: RegistrationsFile): void {
    const { node, log, closers } = this.#setting;
    let kept = this.#kept();
    const write = (): void => {
      // Once the node starts to leave, update the file only to remove deregistered services. Leaving resets the
      // statuses of the checks, and the file must keep the earlier statuses.
      const present = this.#kept();
      const ids = new Set(present.map(({ input }) => input.id));
      kept = node.state === 'alive' ? present : kept.filter(({ input }) => ids.has(input.id));
      file.save(kept);
    };
    const saver = new Saver(file.path, write, log);
    this.registry.own.onChange = async (isRenewal) => (isRenewal ? saver.soon() : saver.now());
    const verdicts = this.registry.changed$
      .pipe(filter((changes) => hasNewVerdict(changes, node.name)))
      .subscribe(() => void saver.now()); // `now()` never rejects.
    // Rewrite the file at start-up, to remove the services that were not restored. A later start must ignore them.
    if (file.exists || kept.length > 0) saver.soon();
    closers.add(() => {
      verdicts.unsubscribe();
      saver.close();
    });
  }

  #warnOfForgetting(): void {
    const { own } = this.registry;
    own.onChange = async (isRenewal) => {
      if (isRenewal || !this.#kept().some(isOfClient)) return;
      own.onChange = undefined;
      const text = 'what clients register is lost when this agent restarts: give it -data-dir';
      this.#setting.log.warn({}, text);
    };
  }

  #kept(): readonly KeptService[] {
    return keptServices(this.registry.own.saved(), this.declared.present);
  }
}

/** Whether the changes include a new status for any health check of the node named `self`. */
function hasNewVerdict(services: ServiceChanges, self: string): boolean {
  const statuses = ({ checks }: ServiceInstance): string =>
    checks.map(({ status }) => status).join();
  return [...services.values()].some((changes) =>
    changes.some(
      ({ before, now }) =>
        now?.node === self && before !== undefined && statuses(before) !== statuses(now),
    ),
  );
}
