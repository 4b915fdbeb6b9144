/**
 * Keeps looking for the members that the check of a group has declared failed. Nobody saw them end, so a firewall may
 * only have cut them off (docs/internals/adr/0011). The regular reconnects would then take many seconds to find them.
 */

import { reconnectByPing } from '../membership/failed-members.ts';
import type { DetectionScope, EngineScope } from '../scopes.ts';

/** After so long a cut, SWIM would have declared the members failed too. */
export const searchMs = 30_000;

const pingEveryMs = 250;

export class GroupReconnects {
  /** When the search for each member ends. The first one is pinged next. */
  readonly #endsAt = new Map<string, number>();

  add(ctx: DetectionScope, name: string): void {
    if (this.#endsAt.size === 0) ctx.arm(pingEveryMs, { kind: 'group-reconnect' });
    this.#endsAt.set(name, ctx.now + searchMs);
  }

  /** Called by the timer. One member that answers is enough, because the push/pull with it names the others. */
  due(ctx: EngineScope): void {
    for (const [name, endsAt] of this.#endsAt) {
      this.#endsAt.delete(name);
      const member = ctx.members.get(name);
      if (ctx.now > endsAt || member?.memberState !== 'failed' || ctx.localState !== 'alive')
        continue;
      this.#endsAt.set(name, endsAt);
      reconnectByPing(ctx, member);
      return ctx.arm(pingEveryMs, { kind: 'group-reconnect' });
    }
  }
}
