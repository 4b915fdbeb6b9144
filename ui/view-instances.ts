/** The instances of one view: fetched once, and then kept current by the stream of changes. */

import { placeOf } from '../src/model/services/place.ts';
import { nameKey, nodeRecordService } from '../src/model/services/service.ts';
import type { InstanceScope, LiveMessage, ShownInstance } from '../src/ports/ui/protocol.ts';

type Identity = Pick<ShownInstance, 'service' | 'node' | 'id'>;

export class ViewInstances {
  /** Whether a list has arrived. Until then, the view knows only the instances that have changed. */
  isLoaded = false;
  readonly #scope: InstanceScope;
  readonly #instances = new Map<string, ShownInstance>();
  readonly #nodeRecords = new Map<string, ShownInstance>();
  /**
   * The keys that the stream has changed while a list is awaited; `undefined` if none is. The list may be older than
   * these changes. If it is newer, the stream still brings what it has in advance.
   */
  #changed: Set<string> | undefined = new Set();

  constructor(scope: InstanceScope) {
    this.#scope = scope;
  }

  get all(): readonly ShownInstance[] {
    return [...this.#instances.values()];
  }

  /** The checks and the maintenance state of a node itself. */
  nodeRecord(node: string): ShownInstance | undefined {
    return this.#nodeRecords.get(node);
  }

  apply(message: LiveMessage): void {
    if (message.kind === 'all') {
      this.#changed = new Set();
      return;
    }
    for (const [service, node, id] of message.goneInstances) this.#change({ service, node, id });
    for (const instance of message.instances) this.#change(instance, instance);
  }

  /** Takes a list that was requested after the stream's latest message with the full state. */
  load(list: readonly ShownInstance[]): void {
    const changed = this.#changed;
    if (changed === undefined) return;
    this.#changed = undefined;
    this.isLoaded = true;
    for (const known of [this.#instances, this.#nodeRecords]) {
      for (const [key, instance] of known) if (!changed.has(keyOf(instance))) known.delete(key);
    }
    for (const instance of list) if (!changed.has(keyOf(instance))) this.#set(instance, instance);
  }

  #change(identity: Identity, now?: ShownInstance): void {
    if (!this.#isInScope(identity)) return;
    this.#changed?.add(keyOf(identity));
    this.#set(identity, now);
  }

  #set(identity: Identity, now: ShownInstance | undefined): void {
    const isOfNode = identity.service === nodeRecordService;
    const known = isOfNode ? this.#nodeRecords : this.#instances;
    const key = isOfNode ? identity.node : keyOf(identity);
    if (now === undefined) known.delete(key);
    else known.set(key, now);
  }

  #isInScope({ service, node }: Identity): boolean {
    const scope = this.#scope;
    if ('node' in scope) return node === scope.node;
    return service === nodeRecordService || nameKey(service) === nameKey(scope.service);
  }
}

function keyOf(identity: Identity): string {
  return nameKey(identity.service) + placeOf(identity);
}
