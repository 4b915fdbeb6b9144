/**
 * Receives the output of the runtime, and maintains the state on the main thread: member view, journal,
 * lifecycle.
 */

import type { CheckRun, CheckRunResult, Expiry } from '../checks/registrar-protocol.ts';
import { processNow } from '../system/process-now.ts';
import type { DelegateRequest, Verdict } from '../core/delegate-request.ts';
import type { Checkpoint } from '../core/options.ts';
import type { Note, ReceivedEvent, ReceivedQuery } from '../core/output.ts';
import { Journal } from '../diagnostics/journal/journal.ts';
import type { OwnerDelta } from '../model/catalogue-message.ts';
import { FolkmootError } from '../model/error.ts';
import type { Fact } from '../model/fact.ts';
import type { Member } from '../model/member.ts';
import { MemberView } from '../streams/member-view.ts';
import type { RuntimeListener } from '../workers/runtime.ts';
import { judge } from './delegates.ts';
import type { Delegates } from './delegates.ts';
import type { Inbox } from './inbox.ts';
import { Lifecycle } from './lifecycle.ts';
import type { NodeLogger } from './logger.ts';
import { RegistryIntake } from './registry-intake.ts';

export interface ProjectionOptions {
  readonly name: string;
  readonly journalEntriesMax: number;
  readonly log: NodeLogger;
  readonly inbox: Inbox;
  readonly delegates: Delegates;
  /** Whether several processes share the node. Losing the engine is then normal, and no reason for a warning. */
  readonly isShared: boolean;
}

export class Projection implements RuntimeListener {
  readonly view: MemberView;
  readonly journal: Journal;
  readonly lifecycle = new Lifecycle();
  /** The runtime's reports on services, for the registry. */
  readonly services: RegistryIntake;
  /** Resolves when this node is in its own member view. */
  readonly arrived: Promise<void>;
  readonly #name: string;
  readonly #log: NodeLogger;
  readonly #inbox: Inbox;
  readonly #delegates: Delegates;
  readonly #isShared: boolean;
  #arrive: () => void = () => undefined;
  #local: Member | undefined;

  constructor({ name, journalEntriesMax, log, inbox, delegates, isShared }: ProjectionOptions) {
    this.#isShared = isShared;
    this.#name = name;
    this.#log = log;
    this.#inbox = inbox;
    this.#delegates = delegates;
    this.journal = new Journal({ journalEntriesMax });
    this.view = new MemberView({ journal: this.journal });
    this.services = new RegistryIntake(this.view.changed$, this.view.cause);
    this.arrived = new Promise((resolve) => {
      this.#arrive = resolve;
    });
  }

  /** The last known record of this node, even if it was pruned from the view. `undefined` until `arrived` resolves. */
  get local(): Member | undefined {
    return this.view.members.get(this.#name) ?? this.#local;
  }

  facts(facts: readonly Fact[]): void {
    this.view.apply(facts);
    this.#rememberLocal();
    for (const fact of facts) {
      if (fact.kind === 'name-conflicted') this.#inbox.nameConflicted(fact);
    }
  }

  checkpoint(checkpoint: Checkpoint): void {
    this.view.reset(checkpoint, processNow());
    this.#rememberLocal();
  }

  userEvent(event: ReceivedEvent): void {
    this.#inbox.userEvent(event);
  }

  query(query: ReceivedQuery): void {
    this.#inbox.query(query);
  }

  askDelegate(request: DelegateRequest): Promise<Verdict> {
    return judge(this.#delegates, request, this.#log);
  }

  catalogue(deltas: readonly OwnerDelta[]): void {
    this.services.catalogue(deltas);
  }

  runCheck(run: CheckRun): Promise<CheckRunResult> {
    return this.services.run(run);
  }

  expired(expiry: Expiry): void {
    this.services.expired(expiry);
  }

  paused(pause: { readonly forMs: number; readonly at: number }): void {
    this.services.paused(pause);
  }

  note({ level, fields, text }: Note): void {
    this.#log[level](fields, text);
  }

  nameLost({
    matching,
    responses,
  }: {
    readonly matching: number;
    readonly responses: number;
  }): void {
    const name = this.#name;
    const message = `Another node is called ${name}, and ${responses - matching} of ${responses} members that answered take it for the right one. Give this node another name.`;
    const error = new FolkmootError('ERR_NAME_CONFLICT', message, { name, matching, responses });
    this.#log.error({ member: name, matching, responses }, 'lost the name to another node');
    this.lifecycle.fail('name-lost', error);
  }

  supervision(event: Parameters<RuntimeListener['supervision']>[0]): void {
    const { restarts, reason } = event;
    switch (event.kind) {
      case 'lost':
        if (this.#isShared) this.#log.info({ reason }, 'the shared node is being taken over');
        else this.#log.warn({ restarts, reason }, 'the worker thread died and is being restarted');
        this.#inbox.engineLost();
        this.lifecycle.send({ type: 'worker-lost' });
        return;
      case 'restored':
        this.#log.info(
          { restarts },
          `the ${this.#isShared ? 'shared node' : 'worker thread'} is back`,
        );
        this.lifecycle.send({ type: 'worker-restored' });
        // A node that is leaving must not register its services again.
        if (this.lifecycle.state !== 'leaving') this.services.restored();
        return;
      case 'given-up': {
        const message = `The worker thread of the node died after ${restarts} restarts: ${reason}. The node is shut down; create a new one.`;
        this.#log.error({ restarts, reason }, 'the worker thread died too often');
        this.lifecycle.fail(
          'worker-given-up',
          new FolkmootError('ERR_WORKER', message, { restarts }),
        );
        return;
      }
      default:
        event.kind satisfies never;
    }
  }

  #rememberLocal(): void {
    const local = this.view.members.get(this.#name);
    if (local === undefined) return;
    this.#local = local;
    this.#arrive();
  }
}
