/** Connects a registry to remote administration: it carries requests out, and keeps all members' in its history. */

import type { Subscription } from 'rxjs';

import type { AuditRecord } from '../../model/services/admin-request.ts';
import type { ServiceInstance } from '../api.ts';
import type { ServiceHistory } from '../history/service-history.ts';
import { carryOut } from './carry-out.ts';
import type { OwnRegistry } from './carry-out.ts';
import type { RemoteAdmin } from './remote-admin.ts';

interface AdministeredRegistry extends OwnRegistry {
  readonly history: ServiceHistory;
  offeredBy(node: string): readonly ServiceInstance[];
}

const actionTexts: Readonly<Record<AuditRecord['action'], string>> = {
  enable: 'begin maintenance',
  disable: 'end maintenance',
  drain: 'drain',
  undrain: 'end a drain or a planned restart',
  restart: 'plan a restart',
  'give-up': 'give up lost copies',
};

export function serveAdmin(registry: AdministeredRegistry, admin: RemoteAdmin): Subscription {
  const subscription = admin.answerFor({
    has: (id) => registry.registrations.has(id),
    carryOut: (request, through) => carryOut(registry, request, through),
  });
  const recording = admin.audit$.subscribe(({ node, id, action, reason, through }) => {
    const text = `from ${through} to ${actionTexts[action]}${reason ? ` (${reason})` : ''}`;
    for (const instance of registry.offeredBy(node)) {
      if (id === undefined || id === instance.id) registry.history.requested(instance, text);
    }
  });
  subscription.add(recording);
  return subscription;
}
