/** Watches the calls of a subchannel: whether their instance still lives, and how well it answers. */

import { status } from '@grpc/grpc-js';
import type { experimental, StatusObject } from '@grpc/grpc-js';

import type { TrialResult } from '../outlier-detector.ts';
import type { SilenceWatch, UnderWay } from '../silence-watch.ts';
import type { Standing } from '../standing.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import { beginOperation, runIn } from '../../system/operations.ts';
import type { OperationInfo, Outcome } from '../../system/operations.ts';

type Subchannel = experimental.SubchannelInterface;
type RealSubchannel = ReturnType<Subchannel['getRealSubchannel']>;
type CreateCall = RealSubchannel['createCall'];
type CallListener = Parameters<CreateCall>[3];

/** The codes that Envoy maps to an HTTP status of 500 and above. */
const faults: ReadonlySet<status> = new Set([
  status.UNKNOWN,
  status.DEADLINE_EXCEEDED,
  status.UNIMPLEMENTED,
  status.INTERNAL,
  status.UNAVAILABLE,
  status.DATA_LOSS,
]);

export interface Watch {
  readonly instance: ServiceInstance;
  readonly silences: SilenceWatch;
  /** `undefined`: instances are not compared. */
  readonly standing: Standing | undefined;
}

/** Wraps a subchannel so that its next call is watched. */
export function watchedSubchannel(subchannel: Subchannel, watch: Watch): Subchannel {
  const { instance, silences, standing } = watch;
  const real = subchannel.getRealSubchannel();
  const createCall: CreateCall = (metadata, host, method, listener, callNumber) => {
    const operation = beginOperation(() => callInfo(method, instance));
    const trial = standing?.begin(instance);
    const watched = new WatchedCall(instance, listener, {
      answered: () => {
        trial?.answered();
      },
      ended: (ended) => {
        silences.delete(watched);
        trial?.end(verdictOf(ended));
        operation?.end(callOutcome(ended));
      },
    });
    const call = runIn(operation, () =>
      real.createCall(metadata, host, method, watched.listener, callNumber),
    );
    watched.lost = ({ message }) => {
      call.cancelWithStatus(status.UNAVAILABLE, message);
    };
    silences.add(watched);
    return call;
  };
  const watchedReal = Object.create(real, { createCall: { value: createCall } }) as RealSubchannel;
  return Object.create(subchannel, {
    getRealSubchannel: { value: () => watchedReal },
  }) as Subchannel;
}

/** `path`: `/package.Service/Method`. */
function callInfo(path: string, { service, node, address, port }: ServiceInstance): OperationInfo {
  const [, rpcService = '', method = ''] = path.split('/');
  return {
    name: `${rpcService}/${method}`,
    kind: 'client',
    attributes: {
      'rpc.system': 'grpc',
      'rpc.service': rpcService,
      'rpc.method': method,
      'folkmoot.service': service,
      'folkmoot.node': node,
      'server.address': address,
      'server.port': port,
    },
  };
}

function callOutcome({ code, details }: StatusObject): Outcome {
  const attributes = { 'rpc.grpc.status_code': code };
  if (code === status.OK) return { attributes };
  return { failure: details, attributes: { ...attributes, 'error.type': status[code] } };
}

function verdictOf({ code }: StatusObject): TrialResult {
  if (code === status.CANCELLED) return 'unknown';
  return faults.has(code) ? 'failure' : 'success';
}

interface CallEvents {
  /** The answer begins. */
  readonly answered: () => void;
  readonly ended: (ended: StatusObject) => void;
}

class WatchedCall implements UnderWay {
  readonly instance: ServiceInstance;
  readonly listener: CallListener;
  signs = 0;
  lost: UnderWay['lost'] = () => undefined;

  constructor(instance: ServiceInstance, listener: CallListener, events: CallEvents) {
    this.instance = instance;
    this.listener = {
      onReceiveMetadata: (metadata) => {
        this.signs += 1;
        events.answered();
        listener.onReceiveMetadata(metadata);
      },
      onReceiveMessage: (message) => {
        this.signs += 1;
        listener.onReceiveMessage(message);
      },
      onReceiveStatus: (ended) => {
        events.ended(ended);
        listener.onReceiveStatus(ended);
      },
    };
  }
}
