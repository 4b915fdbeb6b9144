/** What a member does for an admin request. It judges by its own state, because the sender's view may be outdated. */

import { FolkmootError } from '../../model/error.ts';
import { restartPlanMs } from '../../model/services/admin-request.ts';
import type { AdminAnswer, AdminRequest } from '../../model/services/admin-request.ts';
import { nameKey } from '../../model/services/service.ts';
import type { Registry, ServiceInstance } from '../api.ts';
import { isHealthy } from '../lookup/selection.ts';
import type { LocalRegistration } from '../own-services/local-registration.ts';
import type { ServiceEditor } from '../own-services/service-editor.ts';
import { decodeSet, encodeSet } from '../partitions/claims/set-codec.ts';
import { lifetimeOf } from '../serving/lifetime.ts';
import type { OperatorControls } from './operator-controls.ts';

export interface OwnRegistry extends Registry {
  readonly own: ServiceEditor;
  readonly controls: OperatorControls;
  listed(service: string): readonly ServiceInstance[];
}

/** Ends the reason of a maintenance that an admin request has begun. All members see it, and an agent stores it. */
const mark = /\(requested through .+\)$/su;

/** @throws FolkmootError if the member refuses, or if the change fails. */
export async function carryOut(
  registry: OwnRegistry,
  request: AdminRequest,
  through: string,
): Promise<AdminAnswer> {
  const { action, id } = request;
  const target = id === undefined ? undefined : registry.own.registrations.services.get(id);
  // An `undrain` would send requests to a server that is closing.
  if (lifetimeOf(registry).isOver || target?.isLeaving === true) throw refusal('It is stopping.');
  if (id !== undefined && target === undefined) {
    const known = [...registry.registrations.keys()].join(', ') || 'none';
    throw refusal(`No service has the id '${id}'. There are: ${known}.`);
  }
  return action === 'enable' || action === 'disable'
    ? changeMaintenance(registry, target, request, through)
    : changePartitions(registry, target, request);
}

async function changePartitions(
  { controls }: OwnRegistry,
  target: LocalRegistration | undefined,
  { action, partitions: named = '' }: AdminRequest,
): Promise<AdminAnswer> {
  const partitions = target && controls.partitionsOf(target);
  if (target === undefined || partitions === undefined) throw refusal('It owns no partitions.');
  if (action === 'give-up') {
    const givenUp = partitions.giveUp(decodeSet(named, partitions.count));
    return { notes: [], partitions: encodeSet(givenUp) };
  }
  if (action === 'restart') {
    if (target.isDraining) throw refusal('It is draining. End that first, with -undrain.');
    await partitions.planRestartSoon(restartPlanMs);
    const minutes = restartPlanMs / 60_000;
    return { notes: [`A stop of ${target.id} that begins within ${minutes} min keeps its data.`] };
  }
  const isInMaintenance = target.desired.mode.maintenance !== undefined;
  if (action === 'drain' && isInMaintenance) {
    throw refusal(`A drain would end the maintenance of ${target.id}. End it first.`);
  }
  // Under a planned restart, a drain would hand nothing over.
  partitions.dropRestartPlan();
  const undrained = isInMaintenance ? 'maintenance' : 'serving';
  await controls.setMode(target, action === 'drain' ? 'draining' : undrained);
  return { notes: [] };
}

async function changeMaintenance(
  registry: OwnRegistry,
  target: LocalRegistration | undefined,
  { action, reason = '', force = false }: AdminRequest,
  through: string,
): Promise<AdminAnswer> {
  const { own, controls } = registry;
  const isOn = action === 'enable';
  const affected = target === undefined ? [...own.registrations.services.values()] : [target];
  const before = target ? target.desired.mode.maintenance : own.maintenanceReason;
  if (!force && before !== undefined && !mark.test(before)) {
    throw refusal(`Its maintenance has begun locally. To change it, give -force: '${before}'`);
  }
  const last = isOn && !force ? affected.find(isLastAmong(registry, affected)) : undefined;
  if (last !== undefined) {
    throw refusal(`No other instance of ${last.service} is usable. To go on, give -force.`);
  }
  // A second request without a reason keeps the reason of the first.
  const keepsReason = reason === '' && before !== undefined && mark.test(before);
  const text = keepsReason ? before : `${reason} (requested through ${through})`.trim();
  await controls.maintenance(isOn, text, target?.id);
  return { notes: isOn ? notesOnEnable(own, affected) : notesOnDisable(affected) };
}

function notesOnEnable(own: ServiceEditor, affected: readonly LocalRegistration[]): string[] {
  if (affected.length === 0) return ['No service was taken out, because it has none.'];
  const isStored = own.unstored !== undefined;
  return isStored ? [] : ['A restart of its process ends this.'];
}

function notesOnDisable(affected: readonly LocalRegistration[]): string[] {
  const out = affected.filter(({ instance }) => instance?.mode !== 'serving').length;
  return out === 0 ? [] : [`Still draining or in maintenance: ${out} of its services.`];
}

function isLastAmong(registry: OwnRegistry, affected: readonly LocalRegistration[]) {
  const going = new Set(affected.map(({ instance }) => instance));
  return ({ service }: LocalRegistration): boolean => {
    const usable = registry.listed(nameKey(service)).filter(isHealthy);
    return usable.length > 0 && usable.every((instance) => going.has(instance));
  };
}

function refusal(message: string): FolkmootError {
  return new FolkmootError('ERR_STATE', message, { state: 'refused' });
}
