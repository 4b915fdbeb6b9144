/** The changes that an operator makes to this process's services. In a dual registry, they reach both sides or fail. */

import { FolkmootError } from '../../model/error.ts';
import { nameKey } from '../../model/services/service.ts';
import type { ServiceMode } from '../../model/services/service.ts';
import { errorMessage } from '../../utils/error-message.ts';
import type { Registration, Registry } from '../api.ts';
import type { LocalRegistration } from '../own-services/local-registration.ts';
import type { ServiceEditor } from '../own-services/service-editor.ts';
import type { PartitionsHost, ServicePartitions } from '../partitions/service-partitions.ts';
import type { TwoRegistrations } from '../two-registrations.ts';

type Owning = PartitionsHost['owning'];

/** What a dual registry tells each of its sides. */
interface Dual {
  /** A registry on a store queues a change while the store is away, and has `hasUnwrittenMode` meanwhile. */
  readonly other: Registry & { readonly hasUnwrittenMode?: boolean };
  /** The partitions that the program owns through the dual registry. */
  readonly owning: Owning;
  /** `undefined` for a service that the program has registered on this side only. */
  pairOf(registration: Registration): TwoRegistrations | undefined;
}

export class OperatorControls {
  readonly #own: ServiceEditor;
  readonly #owning: Owning;
  #dual: Dual | undefined;

  constructor(own: ServiceEditor, owning: Owning) {
    this.#own = own;
    this.#owning = owning;
  }

  pairWith(dual: Dual): void {
    this.#dual = dual;
  }

  /** Without an id, it is the maintenance of the node. */
  async maintenance(isOn: boolean, reason: string, id?: string): Promise<void> {
    if (id === undefined) {
      await this.#own.maintenance(isOn, reason);
      return this.#confirmOther(this.#dual?.other.maintenance(isOn, reason));
    }
    const registration = this.#own.get(id);
    const pair = registration && this.#dual?.pairOf(registration);
    if (pair === undefined) return this.#own.maintenance(isOn, reason, id);
    await pair.maintenance(isOn, reason);
    await this.#confirmOther(pair.acceptedByShadow('maintenance'));
  }

  async setMode(registration: LocalRegistration, mode: ServiceMode): Promise<void> {
    const pair = this.#dual?.pairOf(registration);
    await (pair ?? registration).update({ mode });
    if (pair !== undefined) await this.#confirmOther(pair.acceptedByShadow('mode'));
  }

  partitionsOf({ service, input, desired }: LocalRegistration): ServicePartitions | undefined {
    // An owner without an id has only the first instance of its service, which carries the attachment.
    if (desired.attachment === undefined) return undefined;
    return this.#ownersOf(service).find(({ id = input.id }) => id === input.id)?.partitions;
  }

  /** Like `Partitions.giveUp`. `undefined` if this process owns no partitions of the service. */
  giveUp(service: string): readonly number[] | undefined {
    return this.#ownersOf(service)[0]?.partitions.giveUp();
  }

  async #confirmOther(change: Promise<void> | undefined): Promise<void> {
    await change?.catch((error: unknown) => {
      throw halfDone(`The other one refuses: ${errorMessage(error)}`);
    });
    if (this.#dual?.other.hasUnwrittenMode === true) {
      throw halfDone('The store does not answer, and gets the change when it does.');
    }
  }

  #ownersOf(service: string) {
    const owners = [...this.#owning, ...(this.#dual?.owning ?? [])];
    return owners.filter((owner) => owner.service === nameKey(service));
  }
}

function halfDone(cause: string): FolkmootError {
  const message = `Only one side of its dual registry has changed. ${cause}`;
  return new FolkmootError('ERR_STATE', message, { state: 'half-done' });
}
