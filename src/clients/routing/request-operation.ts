/** Describes an HTTP request, so that tracers can record it. Uses the attribute names of OpenTelemetry. */

import type { OperationInfo, Outcome } from '../../system/requests/operations.ts';
import type { ServiceHost } from './service-host.ts';

/** Minimum HTTP status code that marks the traced operation as failed. */
const errorStatusMin = 400;

export function requestInfo(method: string, { host, service }: ServiceHost): OperationInfo {
  return {
    name: `${method} ${service}`,
    kind: 'client',
    attributes: {
      'http.request.method': method,
      'server.address': host,
      'folkmoot.service': service,
    },
  };
}

export interface RequestResult {
  readonly error: Error | undefined;
  readonly status: number | undefined;
  /** The address of the service instance to which the request was last sent. */
  readonly peer: { readonly address: string; readonly port: number } | undefined;
}

export function requestOutcome({ error, status, peer }: RequestResult): Outcome {
  const isError = status !== undefined && status >= errorStatusMin;
  const failure = error ?? (isError ? String(status) : undefined);
  return {
    failure,
    attributes: {
      ...(status !== undefined && { 'http.response.status_code': status }),
      ...(peer !== undefined && {
        'network.peer.address': peer.address,
        'network.peer.port': peer.port,
      }),
    },
  };
}
