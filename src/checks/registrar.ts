/**
 * The registrar manages the services of this node and their health checks. It runs in the gossip engine's worker
 * thread, so a blocked main thread neither delays checks nor hides their results. A result is written to the service
 * catalogue only if the status changes.
 *
 * Checks have no thread of their own, because they mostly wait and a thread costs 10 to 17 MB. Consider a separate
 * thread if checks measurably delay the replies to gossip probes.
 */

import { isDeepStrictEqual } from 'node:util';

import type { CommandResult, Note } from '../core/output.ts';
import type { CheckOutcome } from '../machines/check-machine.ts';
import { isFrom } from '../model/checks/check-kinds.ts';
import type { Bytes } from '../model/messages/message.ts';
import { serviceStatus } from '../model/services/service.ts';
import type { CheckStatus } from '../model/services/service.ts';
import { descriptorsMax } from '../system/processes/descriptors.ts';
import { hasBlockedRemark } from '../model/checks/timeout-remark.ts';
import { encodeCheckOutputs } from '../wire/check-outputs.ts';
import { encodeServiceRecord } from '../wire/service-record.ts';
import { CheckHost } from './check-host.ts';
import type { CheckContext, CheckHostOptions } from './check-host.ts';
import type { RegistrationSpec } from './check-spec.ts';
import { PendingResults } from './pending-results.ts';
import { hostClock } from './host-clock.ts';
import { runProbe } from './probe.ts';
import { Registered } from './registered.ts';
import { failure } from './registrar-protocol.ts';
import type {
  CheckRun,
  CheckRunResult,
  Expiry,
  RegistrarReply,
  RegistrarRequest,
} from './registrar-protocol.ts';
import type { RunningCheck } from './running-check.ts';

/** Maximum length of a check's output in the log. Only the first line is logged. `registry.outputs` has the rest. */
const loggedOutputLengthMax = 256;

/** What the registrar needs from its thread. Tests also replace the defaults of the checks' host. */
export interface RegistrarOptions extends Partial<CheckHostOptions> {
  /** Writes this node's service records to the catalogue with the `put-services` command. Never rejects. */
  put(
    services: readonly { readonly id: string; readonly body: Uint8Array | null }[],
    awaitSpread: boolean,
  ): Promise<CommandResult>;
  /** Asks the main thread to run a check that is a user's function. The result arrives at {@link Registrar.ran}. */
  runCheck(this: void, run: CheckRun): void;
  /** Reports that an instance was deregistered, because one of its checks had been critical for too long. */
  expired(expiry: Expiry): void;
  note(note: Note): void;
  /** Returns the time in milliseconds since the Unix epoch. This clock never goes backwards. */
  now(this: void): number;
  /** Whether this is a worker thread, which has its own certificates and resolver. */
  readonly isInThread?: boolean;
}

type RequestOf<Kind extends RegistrarRequest['kind']> = Extract<RegistrarRequest, { kind: Kind }>;
type ServiceContext = Omit<CheckContext, 'resumed' | 'start' | 'answeredAt'>;

interface Announcement {
  readonly removed?: readonly string[];
  readonly awaitSpread?: boolean;
}

const done: RegistrarReply = { ok: true, outputs: [] };

export class Registrar {
  readonly #options: RegistrarOptions;
  readonly #host: CheckHost;
  readonly #results: PendingResults;
  readonly #registered = new Map<string, Registered>();
  /** The worst status among the node's own checks. It is published in the record of each service on this node. */
  #nodeHealth: CheckStatus = 'passing';
  /** All checks that have not ended. A stopped one can still have a run, such as a script that is being killed. */
  readonly #checks = new Set<RunningCheck>();
  #isClosed = false;

  constructor(options: RegistrarOptions) {
    this.#options = options;
    const { clock = hostClock } = options;
    this.#host = new CheckHost({
      runProbe,
      isInThread: false,
      monotonicNs: () => process.hrtime.bigint(),
      random: Math.random,
      clock,
      descriptorsMax: descriptorsMax(),
      ...options,
      lacksDescriptors: () => {
        const text =
          'health checks run late, because those that hang use their share of the file descriptors';
        options.note({ level: 'warn', text, fields: { lacking: 'descriptors' } });
      },
    });
    this.#results = new PendingResults(clock, (id) => this.#publish(id));
  }

  /** Handles a request. It takes effect at once, because the main thread has put the calls in order. Never rejects. */
  async request(request: RegistrarRequest): Promise<RegistrarReply> {
    if (this.#isClosed) return closed;
    switch (request.kind) {
      case 'register':
        return this.#change([request.registration], []);
      case 'change-together':
        return this.#change(request.registrations, request.removed);
      case 'deregister':
        return this.#deregister(request);
      case 'set-mode':
        return this.#setMode(request);
      case 'set-needed':
        this.#setNeeded(request.id, request.isNeeded);
        return done;
      case 'report':
        return this.#report(request);
      case 'outputs': {
        const outputs = this.#registered.get(request.id)?.outputs(this.#options.now());
        return outputs === undefined ? unknown(request.id) : { ok: true, ...outputs };
      }
      case 'take-results': {
        const held = await this.#results.take();
        return this.#isClosed ? closed : { ok: true, outputs: [], held };
      }
      case 'release-results':
        await this.#results.releaseTaken();
        return done;
      case 'trust':
        this.#host.trust(request.authorities);
        return done;
      case 'watch-main':
        this.#host.watchMain(request.beat, request.beatIntervalMs);
        return done;
      default:
        return request satisfies never;
    }
  }

  /** Receives the main thread's answer to {@link RegistrarOptions.runCheck}. A late answer is harmless. */
  ran(result: CheckRunResult): void {
    this.#host.answered(result);
  }

  /** Returns the latest outputs of an instance's checks, encoded. Returns `null` if there is no such instance. */
  outputs(id: string): Bytes | null {
    const registered = this.#registered.get(id);
    if (registered === undefined) return null;
    const { outputs, history } = registered.outputs(this.#options.now());
    return encodeCheckOutputs(outputs, history);
  }

  /** Stops all checks. Resolves when all check scripts have ended or were killed. Services stay registered. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#results.close();
    this.#registered.clear();
    await Promise.all(Array.from(this.#checks, (check) => check.stop()));
  }

  /** Publishes all of the changes in one write to the catalogue. If that is refused, undoes all of them. */
  async #change(
    registrations: readonly RegistrationSpec[],
    removed: readonly string[],
  ): Promise<RegistrarReply> {
    const fresh = registrations.map((spec) => this.#prepare(spec));
    // Unchanged checks keep running. From here on, they send their results to the new registration.
    const changes = [
      ...fresh.map((now) => ({ id: now.id, now, before: this.#replace(now.id, now) })),
      ...removed.map((id) => ({ id, now: undefined, before: this.#replace(id, undefined) })),
    ];
    if (changes.length === 0) return done;
    for (const { record, isNeeded = false } of registrations) this.#setNeeded(record.id, isNeeded);
    const concernsNode = changes.some(({ before, now }) => (now ?? before)?.isOfNode);
    // The other services go first, so that they are up to date when the caller gets its reply.
    if (concernsNode) this.#followNodeHealth(fresh);
    const result = await this.#announce(fresh, { removed });
    if (this.#isClosed) return closed;
    for (const { id, before, now } of changes) {
      // The instance may have expired meanwhile.
      if (!result.ok && this.#registered.get(id) === now) this.#replace(id, before);
      for (const registered of [before, now]) this.#stopUnused(registered);
      if (result.ok) for (const check of this.#registered.get(id)?.checks ?? []) check.start();
    }
    if (result.ok) return done;
    if (concernsNode) this.#followNodeHealth();
    // Publish the old records again, because their checks may have changed status during the failed replacement.
    for (const { id } of changes) void this.#publish(id);
    return result;
  }

  /** Returns the registration that the id has had. Its checks go on running. */
  #replace(id: string, now: Registered | undefined): Registered | undefined {
    const before = this.#registered.get(id);
    if (now === undefined) this.#registered.delete(id);
    else this.#registered.set(id, now);
    return before;
  }

  /** Tells the checks whether the service has no other healthy instance, and so must not lose this one to a timeout. */
  #setNeeded(id: string, isNeeded: boolean): void {
    for (const check of this.#registered.get(id)?.checks ?? []) check.setNeeded(isNeeded);
  }

  /**
   * Creates a registration, and reuses each running check whose definition is unchanged. A changed check keeps its old
   * status until it has a new result. So the update itself never makes a healthy service critical.
   */
  #prepare(registration: RegistrationSpec): Registered {
    const { record, checks, resumed, starts } = registration;
    const before = this.#registered.get(record.id);
    const running = checks.map((spec): RunningCheck => {
      const isIts = ({ name }: { readonly name: string }): boolean => name === spec.name;
      const earlier = before?.check(spec.name);
      const start = starts?.find(isIts);
      if (earlier && start === undefined && isDeepStrictEqual(earlier.spec, spec)) return earlier;
      const created = this.#host.create(spec, {
        ...this.#contextOf(record),
        resumed: start?.status === undefined ? resumed?.find(isIts)?.status : undefined,
        start: start?.status === undefined ? earlier?.output : start,
        answeredAt: earlier?.answeredAt,
      });
      this.#checks.add(created);
      return created;
    });
    return new Registered(registration, running, before);
  }

  /** These callbacks outlive a replaced registration. Inside `#prepare`, they would keep it in memory. */
  #contextOf({ service, id, port }: RegistrationSpec['record']): ServiceContext {
    return {
      id,
      port,
      isBlocked: () => this.#registered.get(id)?.record.checks.some(hasBlockedRemark) === true,
      changed: (check) => this.#results.add(id, check),
      judged: (check, outcome) => {
        this.#options.note(verdictNote({ service, id, check }, outcome));
      },
      expired: (check, criticalForMs) => {
        void this.#expire({ id, check, criticalForMs }); // The promise never rejects.
      },
    };
  }

  /** Publishes the instance's record. Never rejects, because a failure is only logged. */
  async #publish(id: string): Promise<void> {
    const registered = this.#registered.get(id);
    if (registered === undefined) return;
    if (registered.isOfNode) this.#followNodeHealth();
    const result = await this.#announce([registered]);
    // A node that is leaving refuses each write, and has withdrawn its services.
    if (result.ok || this.#isClosed || result.error.code === 'ERR_STATE') return;
    const fields = { id, code: result.error.code, reason: result.error.message };
    this.#options.note({ level: 'warn', text: 'a verdict could not be announced', fields });
  }

  async #deregister({
    id,
    awaitSpread,
  }: Omit<RequestOf<'deregister'>, 'kind'>): Promise<RegistrarReply> {
    const registered = this.#replace(id, undefined);
    this.#stopUnused(registered);
    if (registered?.isOfNode === true) this.#followNodeHealth();
    // Delete the record even if the id is unknown. The worker thread may have restarted, and the catalogue may still
    // hold a record that was written before the restart.
    const result = await this.#options.put([{ id, body: null }], awaitSpread);
    return result.ok ? done : result;
  }

  async #setMode(request: RequestOf<'set-mode'>): Promise<RegistrarReply> {
    const { kind: _kind, id, awaitSpread, ...state } = request;
    const registered = this.#registered.get(id);
    if (registered === undefined) return unknown(id);
    const undo = registered.setMode(state);
    const result = await this.#announce([registered], { awaitSpread });
    if (result.ok) return done;
    undo();
    // A backend repeats its latest write, so the refused mode would otherwise take effect later.
    if (result.error.code === 'ERR_BACKEND') void this.#publish(id);
    return result;
  }

  /** Handles a status report for a TTL or alias check. Replies once the resulting change is in the catalogue. */
  async #report({ id, check, status, output }: RequestOf<'report'>): Promise<RegistrarReply> {
    const registered = this.#registered.get(id);
    if (registered === undefined) return unknown(id);
    const running = registered.check(check);
    if (running === undefined || !isFrom(running.spec.probe, 'report')) {
      const text = `${id} has no TTL check named ${check}: report to one that it was registered with`;
      return failure('ERR_OPTION', text, { option: 'check', value: check });
    }
    running.report({ status, output });
    await this.#results.published(running);
    return done;
  }

  async #expire(expiry: Expiry): Promise<RegistrarReply> {
    const { id, check } = expiry;
    // The instance may have been replaced or deregistered, and its old checks stop only afterwards.
    if (this.#registered.get(id)?.check(check)?.isExpired !== true) return done;
    this.#options.expired(expiry);
    const text = 'a service is deregistered: it was critical for too long';
    this.#options.note({ level: 'warn', text, fields: { ...expiry } });
    return this.#deregister({ id, awaitSpread: false });
  }

  #announce(
    instances: readonly Registered[],
    { removed = [], awaitSpread = false }: Announcement = {},
  ): Promise<CommandResult> {
    const services: { id: string; body: Bytes | null }[] = [];
    for (const registered of instances) {
      const { id, isOfNode, record, recordBytesMax } = registered;
      const nodeHealth = isOfNode ? 'passing' : this.#nodeHealth;
      const shown = nodeHealth === 'passing' ? record : { ...record, nodeHealth };
      registered.remember(shown, this.#options.now());
      try {
        services.push({ id, body: encodeServiceRecord(shown, recordBytesMax) });
      } catch (error) {
        const text = `${id} cannot be encoded: ${String(error)}; check its name, address and sizes`;
        return Promise.resolve(failure('ERR_OPTION', text, { option: 'service', value: id }));
      }
    }
    for (const id of removed) services.push({ id, body: null });
    return this.#options.put(services, awaitSpread);
  }

  /** Publishes the services again if the status of the node's own checks has changed. The caller publishes `except`. */
  #followNodeHealth(except: readonly Registered[] = []): void {
    const all = new Set(this.#registered.values());
    const ofNode = all.values().flatMap((one) => (one.isOfNode ? one.record.checks : []));
    const health = serviceStatus([...ofNode]);
    if (health === this.#nodeHealth) return;
    this.#nodeHealth = health;
    for (const { id, isOfNode } of all.difference(new Set(except)))
      if (!isOfNode) void this.#publish(id);
  }

  /** Stops the checks of a registration, except those that it shares with the current one of its id. */
  #stopUnused(registered: Registered | undefined): void {
    const current = registered && this.#registered.get(registered.id);
    for (const check of registered?.checks ?? []) {
      if (current?.check(check.spec.name) === check) continue;
      void check.stop().finally(() => this.#checks.delete(check));
    }
  }
}

const closed = failure('ERR_STATE', 'the node is shut down: create a new one', {
  state: 'shutdown',
});

function unknown(id: string): RegistrarReply {
  return failure('ERR_STATE', `no service ${id} is registered here: register it first`, {
    state: 'deregistered',
  });
}

/** Creates the log entry for a check's new status. A critical status stops traffic, so it is logged as a warning. */
function verdictNote(judged: Note['fields'], { status, output }: CheckOutcome): Note {
  const [line = ''] = output.split('\n', 1);
  return {
    level: status === 'critical' ? 'warn' : 'info',
    text: `a health check is ${status}`,
    fields: { ...judged, output: line.slice(0, loggedOutputLengthMax) },
  };
}
