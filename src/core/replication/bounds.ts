/** Keeps the catalogue within the size limits of its wire format. */

import { capableEpoch } from '../../catalogue/capability.ts';
import { epochMax } from '../../catalogue/order.ts';
import type { CatalogueLimits } from '../../catalogue/settings.ts';
import { catalogueBounds } from '../../model/messages/catalogue-message.ts';
import type { OwnerHead } from '../../model/messages/catalogue-message.ts';
import type { ErrorRecord } from '../../model/error.ts';
import type { Member } from '../../model/members/member.ts';
import type { ViewScope } from '../scopes.ts';

const { nameBytesMax, outputsBytesMax } = catalogueBounds;

/** Returns the configured catalogue limits, each capped at the maximum that the wire format allows. */
export function carriedLimits(limits: CatalogueLimits): CatalogueLimits {
  return {
    ...limits,
    recordBytesMax: Math.min(limits.recordBytesMax, catalogueBounds.recordBytesMax),
    servicesPerNodeMax: Math.min(limits.servicesPerNodeMax, catalogueBounds.servicesMax),
    tombstonesMax: Math.min(limits.tombstonesMax, catalogueBounds.tombstonesMax),
  };
}

/**
 * Returns the epoch of a member's catalogue. Returns `undefined` if the member has no catalogue, or if the member's
 * name is too long for catalogue messages.
 */
export function epochOfMember(ctx: ViewScope, member: Member): number | undefined {
  const epoch = capableEpoch(member.tags);
  return epoch !== undefined && isCarried(ctx, member.name) ? epoch : undefined;
}

/** Returns an error if this node's name or its catalogue epoch does not fit the wire format. */
export function openingRefusal(
  ctx: ViewScope,
  { epoch }: Pick<OwnerHead, 'epoch'>,
): ErrorRecord | undefined {
  const { name } = ctx.options;
  if (!isCarried(ctx, name)) return wrong('name', name, `1 to ${nameBytesMax} bytes`);
  if (Number.isSafeInteger(epoch) && epoch >= 0 && epoch <= epochMax) return undefined;
  return wrong('epoch', epoch, `a whole number up to ${epochMax}`);
}

/** Returns an error if an instance id does not fit the wire format. */
export function idRefusal(ctx: ViewScope, id: string): ErrorRecord | undefined {
  return isCarried(ctx, id) ? undefined : wrong('id', id, `1 to ${nameBytesMax} bytes`);
}

/** Returns the encoded health check outputs unchanged, or `null` if they are too large for a reply. */
export function carriedOutputs(body: Uint8Array | null): Uint8Array | null {
  return (body?.length ?? 0) <= outputsBytesMax ? body : null;
}

function isCarried(ctx: ViewScope, name: string): boolean {
  // UTF-8 takes at most three bytes per UTF-16 code unit, so a short name can be accepted without encoding it.
  if (3 * name.length <= nameBytesMax) return name !== '';
  return ctx.codec.encodeText(name).length <= nameBytesMax;
}

function wrong(option: string, value: unknown, wanted: string): ErrorRecord {
  return {
    code: 'ERR_OPTION',
    message: `${option} is ${JSON.stringify(value)}, and must be ${wanted} to be carried by the registry`,
    details: { option, value },
  };
}
