/** Monitors a gRPC call, to detect that its service instance has died, is slow or returns errors. */

import { experimental, status } from '@grpc/grpc-js';
import type { Metadata, StatusObject } from '@grpc/grpc-js';

import { InFlight } from '../liveness/in-flight.ts';
import { unreachableError } from '../liveness/silence-watch.ts';
import type { Measurement, AttemptResult } from '../balancing/measurement.ts';
import type { FolkmootError } from '../../model/error.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import { beginOperation, runIn } from '../../system/requests/operations.ts';
import type {
  ObservedOperation,
  OperationInfo,
  Outcome,
} from '../../system/requests/operations.ts';
import type { ChannelInstances } from './channel-instances.ts';
import { endAsUnavailable, onMessageSent } from './grpc-internals.ts';
import type { Call, CallListener, CreateCall } from './grpc-internals.ts';

/** The gRPC status codes that count as server faults. Envoy maps them to an HTTP status of 500 or above. */
const faults: ReadonlySet<status> = new Set([
  status.UNKNOWN,
  status.DEADLINE_EXCEEDED,
  status.UNIMPLEMENTED,
  status.INTERNAL,
  status.UNAVAILABLE,
  status.DATA_LOSS,
]);

/**
 * Maximum number of bytes that a gRPC call can send and still be retried on another instance.
 * A retry needs the messages that grpc-js has buffered, and grpc-js might stop buffering above this size.
 */
const movedBytesMax = 65_536;

/** Intercepts the events of a grpc-js call, and forwards them to the call's listener. */
export class WatchedCall extends InFlight implements CallListener {
  received = 0;
  sent = 0;
  readonly #channel: ChannelInstances;
  readonly #listener: CallListener;
  readonly #measurement: Measurement | undefined;
  #operation: ObservedOperation | undefined;
  #call: Call | undefined;
  /** How many more bytes the call can send before it is too large to retry. Negative if no retry is possible. */
  #movableBytes = -1;

  constructor(instance: ServiceInstance, channel: ChannelInstances, listener: CallListener) {
    super(instance);
    this.#channel = channel;
    this.#listener = listener;
    this.#measurement = channel.balancer.begin(instance);
  }

  start(
    createCall: CreateCall,
    metadata: Metadata,
    host: string,
    method: string,
    id?: number,
  ): Call {
    const isMovable = this.#channel.isRetried(method, metadata);
    this.#operation = beginOperation(() => callInfo(host, method, this.instance));
    const call = runIn(this.#operation, () => createCall(metadata, host, method, this, id));
    if (isMovable && onMessageSent(call, (bytes) => (this.#movableBytes -= bytes))) {
      this.#movableBytes = movedBytesMax;
    }
    this.#call = call;
    this.#channel.silences.add(this);
    return call;
  }

  /** Cancels the call with `UNAVAILABLE`, but only if grpc-js is certain to retry it on another instance. */
  unreachable(): void {
    if (this.received > 0 || this.#movableBytes < 0 || !this.#channel.hasAlternative()) return;
    this.lost(unreachableError(this.instance));
  }

  lost({ message }: FolkmootError): void {
    if (this.#call !== undefined) endAsUnavailable(this.#call, message);
  }

  onReceiveMetadata(metadata: Metadata): void {
    this.received += 1;
    this.#measurement?.answered();
    this.#listener.onReceiveMetadata(metadata);
  }

  onReceiveMessage(message: unknown): void {
    this.received += 1;
    this.#listener.onReceiveMessage(message);
  }

  onReceiveStatus(ended: StatusObject): void {
    this.#channel.silences.delete(this);
    this.#measurement?.end(resultOfStatus(ended));
    this.#operation?.end(callOutcome(ended));
    this.#listener.onReceiveStatus(ended);
  }
}

/** Describes a gRPC call with the stable attributes of OpenTelemetry. `path` has the form `/package.Service/Method`. */
function callInfo(authority: string, path: string, instance: ServiceInstance): OperationInfo {
  const method = path.slice(1);
  return {
    name: method,
    kind: 'client',
    attributes: {
      'rpc.system.name': 'grpc',
      'rpc.method': method,
      'server.address': experimental.splitHostPort(authority)?.host ?? authority,
      'network.peer.address': instance.address,
      'network.peer.port': instance.port,
      'folkmoot.service': instance.service,
      'folkmoot.node': instance.node,
    },
  };
}

function callOutcome({ code, details }: StatusObject): Outcome {
  // A server may send a code that has no name.
  const name = status[code] ?? String(code);
  const attributes = { 'rpc.status_code': name };
  if (code === status.OK) return { attributes };
  return { failure: details, attributes: { ...attributes, 'error.type': name } };
}

function resultOfStatus({ code }: StatusObject): AttemptResult {
  if (code === status.CANCELLED) return 'unknown';
  if (code === status.OK) return 'success';
  if (code === status.DEADLINE_EXCEEDED) return 'unanswered';
  if (code === status.RESOURCE_EXHAUSTED) return 'shed';
  if (code === status.UNAVAILABLE) return 'unavailable';
  return faults.has(code) ? 'failure' : 'rejected';
}
