/**
 * Keeps looking for the members that have failed in the check of a group, or after a roll call. Nobody saw them end, so
 * they may only be cut off (docs/internals/adr/0011). The regular reconnects would then take many seconds to find them.
 */

import { reconnectByPing } from '../membership/failed-members.ts';
import type { DetectionScope, EngineScope } from '../scopes.ts';

/** How long the pings go on. A longer cut makes SWIM declare the members failed too. */
export const searchMs = 30_000;

/** If `reconnectIntervalMs` is longer than its default, the pings slow down in proportion. */
const pings = { everyMsMin: 250, perReconnect: 120 } as const;

export class GroupReconnects {
  /** When the search for each member ends. The first one is pinged next. */
  readonly #endsAt = new Map<string, number>();
  #isArmed = false;

  add(ctx: DetectionScope, name: string): void {
    if (!this.#isArmed) this.#arm(ctx);
    this.#endsAt.set(name, ctx.now + searchMs);
  }

  /** Called by the timer. One member that answers is enough, because the push/pull with it names the others. */
  due(ctx: EngineScope): void {
    this.#isArmed = false;
    for (const [name, endsAt] of this.#endsAt) {
      this.#endsAt.delete(name);
      const member = ctx.members.get(name);
      if (ctx.now >= endsAt || member?.memberState !== 'failed' || ctx.localState !== 'alive')
        continue;
      this.#endsAt.set(name, endsAt);
      // A member that answers may still be refused by a delegate, so it gets one attempt.
      reconnectByPing(ctx, member, () => this.#endsAt.delete(name));
      return this.#arm(ctx);
    }
  }

  #arm(ctx: DetectionScope): void {
    this.#isArmed = true;
    const everyMs = ctx.options.reconnectIntervalMs / pings.perReconnect;
    ctx.arm(Math.max(pings.everyMsMin, everyMs), { kind: 'group-reconnect' });
  }
}
