/** What a member does for a request. It judges by its own state, because the sender's view may be outdated. */

import { FolkmootError } from '../../model/error.ts';
import { nameKey } from '../../model/services/service.ts';
import type { Registry, ServiceInstance } from '../api.ts';
import { isHealthy } from '../lookup/selection.ts';
import type { LocalRegistration } from '../own-services/local-registration.ts';
import type { ServiceEditor } from '../own-services/service-editor.ts';
import type { Partitions } from '../partitions/api.ts';
import type { PartitionsHost } from '../partitions/service-partitions.ts';
import { decodeSet, encodeSet } from '../partitions/claims/set-codec.ts';
import { lifetimeOf } from '../serving/lifetime.ts';
import type { AdminRequest, AdminAnswer } from '../../model/services/admin-request.ts';

interface OwnRegistry extends Registry {
  readonly own: ServiceEditor;
  listed(service: string): readonly ServiceInstance[];
}

/** Ends the reason of a maintenance that a request has begun. All members see it, and an agent stores it. */
const mark = /\(requested through .+\)$/su;

export async function carryOut(
  registry: OwnRegistry,
  owning: PartitionsHost['owning'],
  request: AdminRequest,
  from: string,
): Promise<AdminAnswer> {
  const { action, id } = request;
  const one = id === undefined ? undefined : registry.own.registrations.services.get(id);
  if (id !== undefined && one === undefined) {
    const known = [...registry.registrations.keys()].join(', ') || 'none';
    throw refusal(`No service has the id '${id}'. There are: ${known}.`);
  }
  // An `undrain` would send requests to a server that is closing.
  if (lifetimeOf(registry).isOver || one?.isLeaving === true) throw refusal('It is stopping.');
  if (action === 'enable' || action === 'disable') return maintain(registry, one, request, from);
  const partitions = one && partitionsOf(owning, one);
  if (one === undefined || partitions === undefined) throw refusal('It owns no partitions.');
  if (action === 'give-up') {
    const numbers = decodeSet(request.partitions ?? '', partitions.count);
    return { notes: [], partitions: encodeSet(partitions.giveUp(numbers)) };
  }
  if (action === 'drain' && one.desired.mode.maintenance !== undefined) {
    throw refusal(`A drain would end the maintenance of ${one.id}. End it first.`);
  }
  if (action === 'restart' && one.isDraining) throw refusal('It is draining. End that first.');
  // Under a planned restart, a drain would hand nothing over.
  await partitions.planRestart(action === 'restart' ? {} : { withinMs: 0 });
  if (action === 'drain') await one.update({ mode: 'draining' });
  // `serving` would also end a maintenance.
  if (action === 'undrain' && one.isDraining) await one.update({ mode: 'serving' });
  return { notes: [] };
}

async function maintain(
  registry: OwnRegistry,
  one: LocalRegistration | undefined,
  { action, reason = '', force = false }: AdminRequest,
  from: string,
): Promise<AdminAnswer> {
  const { own } = registry;
  const affected = one === undefined ? [...own.registrations.services.values()] : [one];
  const before = one ? one.desired.mode.maintenance : own.registrations.maintenanceReason;
  if (!force && before !== undefined && !mark.test(before)) {
    throw refusal(`It has begun a maintenance itself. To change that, give -force: '${before}'`);
  }
  const last = action === 'enable' ? affected.find(isLastAmong(registry, affected)) : undefined;
  if (!force && last !== undefined) {
    throw refusal(`No other instance of ${last.service} is usable. To go on, give -force.`);
  }
  const marked = reason === '' && before !== undefined && mark.test(before) ? before : undefined;
  const text = marked ?? `${reason} (requested through ${from})`.trim();
  await own.maintenance(action === 'enable', text, one?.id);
  if (action === 'disable') {
    const out = affected.filter(({ instance }) => instance?.mode !== 'serving').length;
    return {
      notes: out === 0 ? [] : [`Still draining or in maintenance: ${out} of its services.`],
    };
  }
  if (affected.length === 0) return { notes: ['No service was taken out, because it has none.'] };
  return { notes: own.unstored === undefined ? ['A restart of its process ends this.'] : [] };
}

function isLastAmong(registry: OwnRegistry, affected: readonly LocalRegistration[]) {
  const going = new Set(affected.map(({ instance }) => instance));
  return ({ service }: LocalRegistration): boolean => {
    const usable = registry.listed(nameKey(service)).filter(isHealthy);
    return usable.length > 0 && usable.every((instance) => going.has(instance));
  };
}

function partitionsOf(
  owning: PartitionsHost['owning'],
  { service, input, desired }: LocalRegistration,
): Partitions | undefined {
  if (desired.attachment === undefined) return undefined;
  return owning
    .values()
    .find((own) => own.service === nameKey(service) && (own.id ?? input.id) === input.id)
    ?.partitions;
}

function refusal(message: string): FolkmootError {
  return new FolkmootError('ERR_STATE', message, { state: 'refused' });
}
