/** Runs the health checks of a simulated node. Of the checks that use the network, it runs only that of `serve`. */

import type { CheckProbe, RegistrationSpec } from '../../checks/check-spec.ts';
import type { RegistrarReply } from '../../checks/registrar-protocol.ts';
import { Registrar } from '../../checks/registrar.ts';
import type { RegistrarOptions } from '../../checks/registrar.ts';
import { isFrom } from '../../model/checks/check-kinds.ts';
import { FolkmootError } from '../../model/error.ts';
import { ownCheckHeader } from '../../registry/serving/health.ts';
import type { DrivenRegistrar } from '../../workers/registrar-host.ts';

export function simulatedRegistrar(options: RegistrarOptions): Promise<DrivenRegistrar> {
  const registrar = new Registrar(options);
  return Promise.resolve({
    request: (request) => {
      const refused =
        request.kind === 'change-together' ? refusal(request.registrations) : undefined;
      return refused === undefined ? registrar.request(request) : Promise.resolve(refused);
    },
    ran: (result) => registrar.ran(result),
    outputs: (id) => registrar.outputs(id),
    close: () => registrar.close(),
  });
}

/** Whether this is the check by which `serve` asks its own server, over plain HTTP/1. */
function isOfServe(probe: CheckProbe): boolean {
  if (probe.kind !== 'http' || probe.http2 === true) return false;
  return probe.url.startsWith('http:') && ownCheckHeader in probe.headers;
}

function refusal(registrations: readonly RegistrationSpec[]): RegistrarReply | undefined {
  const check = registrations
    .flatMap(({ checks }) => checks)
    .find(({ probe }) => isFrom(probe, 'network', 'process') && !isOfServe(probe));
  if (check === undefined) return undefined;
  const { kind } = check.probe;
  const text = `A simulated node has no ${kind} checks, because it has no real network and starts no processes. Give a function check (run) or a TTL.`;
  const error = new FolkmootError('ERR_OPTION', text, { option: 'checks', value: kind });
  return { ok: false, error: error.toRecord() };
}
