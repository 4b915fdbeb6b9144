/**
 * Connects a registry to its server. `ServerConnection` owns four parts: the cache of the server's entries, the
 * reconnect loop, the writer of this registry's entries, and the health checks.
 */

import type { Registrar, RegistrarOptions } from '../../checks/registrar.ts';
import type { CheckRunResult } from '../../checks/registrar-protocol.ts';
import { LogThrottle } from '../../core/log-throttle.ts';
import type { CommandResult } from '../../core/output.ts';
import { FolkmootError } from '../../model/error.ts';
import type { Random } from '../../utils/random.ts';
import type { CheckOutput } from '../../model/services/service.ts';
import type { NodeLogger } from '../../node/logger.ts';
import type { Clock } from '../../registry/clock.ts';
import type { AskRegistrar } from '../../registry/own-services/registrar-client.ts';
import { decodeCheckOutputs } from '../../wire/check-outputs.ts';
import { withoutDeadline } from '../../system/requests/deadline.ts';
import type { Backend } from '../backend.ts';
import { OwnEntries } from './own-entries.ts';
import { ServerLink } from './server-link.ts';
import type { ResolvedServerOptions } from '../settings/server-options.ts';
import { ServerView } from '../entries/server-view.ts';
import { defaultRenewalPolicy } from './renewal-policy.ts';
import { WriteTimeouts } from './write-timeouts.ts';

/** The sources of time and randomness. Tests replace them. */
export interface ServerTools {
  readonly clock: Clock;
  readonly random: Random;
  /** Resolves after `ms`, or rejects when the signal is aborted. The timer keeps the process alive. */
  pause(this: void, ms: number, signal: AbortSignal | undefined): Promise<void>;
}

export class ServerConnection {
  readonly view: ServerView;
  renewalPolicy = defaultRenewalPolicy;
  readonly #backend: Backend;
  readonly #options: ResolvedServerOptions;
  readonly #link: ServerLink;
  readonly #own: OwnEntries;
  readonly #registrarOptions: RegistrarOptions;
  /** Runs the health checks. It is created at the first registration, so a registry that only reads has none. */
  #registrar: Promise<Registrar> | undefined;
  #address: string;
  #isClosed = false;

  constructor(
    backend: Backend,
    options: ResolvedServerOptions,
    tools: ServerTools,
    checks: Pick<RegistrarOptions, 'expired' | 'runCheck'>,
  ) {
    const { name, ttlMs, address = '' } = options;
    const { clock, random, pause } = tools;
    const now = (): number => clock.now();
    const log = throttledLog(options.log, now);
    const epoch = Math.floor(now());
    this.#backend = backend;
    this.#options = options;
    this.#address = address;
    this.view = new ServerView({
      self: name,
      epoch,
      clock,
      graceMs: ttlMs,
      log,
      ownChanged: (ids) => this.#own.seen(ids),
    });
    const writeTimeouts = new WriteTimeouts(clock);
    this.#link = new ServerLink({
      backend,
      view: this.view,
      writeTimeouts,
      log,
      random,
      renewMs: () => this.renewalPolicy.renewMs(),
      now,
      pause,
    });
    this.#own = new OwnEntries({
      backend,
      view: this.view,
      writeTimeouts,
      log,
      node: name,
      epoch,
      restores: () => this.renewalPolicy.restores(),
      address: () => this.#address,
      outputs: (id) => this.#outputs(id),
      session: () => this.#link.session,
    });
    this.#registrarOptions = {
      ...checks,
      put: (services) => this.#put(services),
      note: ({ level, fields, text }) => options.log[level](fields, text),
      now,
    };
  }

  /** The default address of services. It is known once the connection is open. */
  get address(): string {
    return this.#address;
  }

  get hasUnwrittenMode(): boolean {
    return this.#own.hasUnwrittenMode;
  }

  /** Sends a request to the registrar: the object that manages this registry's own services and health checks. */
  readonly ask: AskRegistrar = async (what, request, prepare) => {
    if (this.#isClosed) {
      const message = `Cannot ${what}: the registry is closed.`;
      throw new FolkmootError('ERR_STATE', message, { state: 'closed' });
    }
    await prepare?.();
    const registrar = await (this.#registrar ??= createRegistrar(this.#registrarOptions));
    const reply = await withoutDeadline(() => registrar.request(request()));
    if (reply.ok) return { outputs: reply.outputs };
    throw FolkmootError.from(reply.error);
  };

  /** Passes the result of a user's check function to the registrar, which manages the health checks. */
  async ran(result: CheckRunResult): Promise<void> {
    (await this.#registrar)?.ran(result);
  }

  /**
   * Connects, and resolves after the first complete read of the services.
   *
   * @throws FolkmootError `ERR_BACKEND`, `ERR_BACKEND_CONNECTION`.
   */
  async open(): Promise<void> {
    try {
      await this.#link.open(this.#own, this.#options.connectTimeoutMs);
      if (this.#address === '') {
        const { signal } = new AbortController();
        this.#address = await this.#backend.ownAddress(this.#link.session ?? signal);
      }
      await this.#own.removeFormerLife();
    } catch (error) {
      await this.close();
      throw error;
    }
  }

  /** Deletes the entry of another process, unless it is unknown or the connection is lost. */
  async removeEntry(node: string, id: string): Promise<void> {
    const entry = this.view.find(node, id);
    const { session } = this.#link;
    if (entry !== undefined && session !== undefined) await this.#backend.remove(entry, session);
  }

  /** Closes the connection. The view keeps the last known state. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await (await this.#registrar)?.close();
    await this.#link.close();
    await this.#backend.close();
    this.view.end();
  }

  async #outputs(id: string): Promise<readonly CheckOutput[]> {
    const encoded = (await this.#registrar)?.outputs(id) ?? null;
    return (encoded === null ? undefined : decodeCheckOutputs(encoded)?.outputs) ?? [];
  }

  /** Writes these services to the server. Returns the first failure, if there is one. */
  async #put(services: Parameters<RegistrarOptions['put']>[0]): Promise<CommandResult> {
    const results = await Promise.all(services.map(({ id, body }) => this.#own.put(id, body)));
    const done = { kind: 'put-services', version: 0, complete: true } as const;
    return results.find(({ ok }) => !ok) ?? results[0] ?? { ok: true, value: done };
  }
}

/** Creates the registrar, which runs health checks. The import is lazy, because the registrar's code is large. */
async function createRegistrar(options: RegistrarOptions): Promise<Registrar> {
  const { Registrar: Created } = await import('../../checks/registrar.ts');
  return new Created(options);
}

/** Wraps a logger to suppress repeats. Entries are repeats if they have the same message and the same `reason`. */
function throttledLog(log: NodeLogger, now: () => number): NodeLogger {
  const throttle = new LogThrottle();
  const at = (level: keyof NodeLogger) => {
    return (fields: object, text: string): void => {
      const reason = 'reason' in fields ? String(fields.reason) : '';
      const suppressed = throttle.suppressed(`${text} ${reason}`, now());
      if (suppressed !== undefined)
        log[level](suppressed === 0 ? fields : { ...fields, unsaid: suppressed }, text);
    };
  };
  return { debug: at('debug'), info: at('info'), warn: at('warn'), error: at('error') };
}
