/** The part of a simulated node that tests can read. Reading does not affect the node. */

import type { CatalogueView } from '../../catalogue/view.ts';
import type { LocalState } from '../../core/engine.ts';
import type { EngineOptions } from '../../core/options.ts';
import type { Address } from '../../model/addresses/address.ts';
import type { Member, MemberStatus } from '../../model/members/member.ts';
import { disposableFunction } from '../../utils/disposable-function.ts';
import type { DisposableFunction } from '../../utils/disposable-function.ts';
import { SimulatedEventLog } from './event-log.ts';
import type { SimulatedEventListener } from './event-log.ts';
import { Listeners } from './listeners.ts';
import type { SimulatedEvent, SimulatedEventKind } from './member-event.ts';
import type { DownReason, OutputsListener } from './node-view.ts';
import type { UserOutput, UserOutputListener } from './user-output.ts';
import type { SimulatedEngine } from './world.ts';

export abstract class ObservedNode {
  readonly id: string;
  protected startedWith: EngineOptions | undefined;
  protected engine: SimulatedEngine | undefined;
  protected down: DownReason | undefined = 'not-started';
  protected readonly log: SimulatedEventLog;
  protected readonly outputListeners = new Listeners<UserOutput>();
  protected outputsListener: OutputsListener | undefined;

  constructor(id: string, eventsKept: number) {
    this.id = id;
    this.log = new SimulatedEventLog(eventsKept);
  }

  get name(): string {
    return this.startedWith?.name ?? this.id;
  }

  get address(): Address {
    return this.startedWith?.advertise ?? { ip: '0.0.0.0', port: 0 };
  }

  get isUp(): boolean {
    return this.down === undefined;
  }

  get downReason(): DownReason | undefined {
    return this.down;
  }

  get options(): EngineOptions | undefined {
    return this.startedWith;
  }

  get localState(): LocalState {
    return this.engine?.localState ?? 'idle';
  }

  get members(): ReadonlyMap<string, Member> {
    return this.engine?.members ?? new Map();
  }

  get catalogue(): CatalogueView | undefined {
    return this.engine?.catalogue;
  }

  get events(): readonly SimulatedEvent[] {
    return this.log.recent;
  }

  eventCount(kind: SimulatedEventKind): number {
    return this.log.count(kind);
  }

  onEvent(listener: SimulatedEventListener): DisposableFunction {
    return disposableFunction(this.log.listen(listener));
  }

  onOutput(listener: UserOutputListener): DisposableFunction {
    return disposableFunction(this.outputListeners.listen(listener));
  }

  answerOutputs(listener: OutputsListener | undefined): void {
    this.outputsListener = listener;
  }

  statusOf(name: string): MemberStatus | undefined {
    const member = this.members.get(name);
    return member === undefined || member.memberState === 'none' ? undefined : member.status;
  }
}
