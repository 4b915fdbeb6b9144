/** Keeps the catalogue within what its messages can carry. */

import { capableEpoch } from '../../catalogue/capability.ts';
import { epochMax } from '../../catalogue/order.ts';
import type { CatalogueLimits } from '../../catalogue/settings.ts';
import { catalogueBounds } from '../../model/catalogue-message.ts';
import type { OwnerHead } from '../../model/catalogue-message.ts';
import type { ErrorRecord } from '../../model/error.ts';
import type { Member } from '../../model/member.ts';
import type { Context } from '../context.ts';

const { nameBytesMax, outputsBytesMax } = catalogueBounds;

/** The configured limits, lowered where a message cannot carry that much. */
export function carriedLimits(limits: CatalogueLimits): CatalogueLimits {
  return {
    ...limits,
    recordBytesMax: Math.min(limits.recordBytesMax, catalogueBounds.recordBytesMax),
    servicesPerNodeMax: Math.min(limits.servicesPerNodeMax, catalogueBounds.servicesMax),
    tombstonesMax: Math.min(limits.tombstonesMax, catalogueBounds.tombstonesMax),
  };
}

/**
 * The epoch of a member that takes part. A member whose name does not fit into the messages cannot
 * take part.
 */
export function epochOfMember(ctx: Context, member: Member): number | undefined {
  const epoch = capableEpoch(member.tags);
  return epoch !== undefined && isCarried(ctx, member.name) ? epoch : undefined;
}

/** The error if a catalogue cannot be opened with this name and epoch. */
export function openingRefusal(
  ctx: Context,
  { epoch }: Pick<OwnerHead, 'epoch'>,
): ErrorRecord | undefined {
  const { name } = ctx.options;
  if (!isCarried(ctx, name)) return wrong('name', name, `1 to ${nameBytesMax} bytes`);
  if (Number.isSafeInteger(epoch) && epoch >= 0 && epoch <= epochMax) return undefined;
  return wrong('epoch', epoch, `a whole number up to ${epochMax}`);
}

/** The error if messages cannot carry this instance id. */
export function idRefusal(ctx: Context, id: string): ErrorRecord | undefined {
  return isCarried(ctx, id) ? undefined : wrong('id', id, `1 to ${nameBytesMax} bytes`);
}

/** The check outputs, or `null` if they are too large for a reply. */
export function carriedOutputs(body: Uint8Array | null): Uint8Array | null {
  return (body?.length ?? 0) <= outputsBytesMax ? body : null;
}

function isCarried(ctx: Context, name: string): boolean {
  // UTF-8 takes at most three bytes per UTF-16 code unit, so most names need not be encoded to be
  // checked.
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
