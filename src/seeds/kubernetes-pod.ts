/** Decides whether to join a pod, and at which address. */

import { formatAddress, parseIp } from '../model/addresses/address.ts';

/** The fields of a Kubernetes pod that are needed to choose its address. */
export interface Pod {
  readonly metadata?: {
    readonly annotations?: Readonly<Record<string, string>>;
    readonly deletionTimestamp?: string;
  };
  readonly spec?: {
    readonly containers?: readonly Container[];
    readonly initContainers?: readonly Container[];
  };
  readonly status?: { readonly phase?: string; readonly podIP?: string; readonly hostIP?: string };
}

interface Container {
  readonly ports?: readonly {
    readonly name?: string;
    readonly containerPort?: number;
    readonly hostPort?: number;
  }[];
}

export interface AddressChoice {
  /** Whether to join pods at the address and port of their host. */
  readonly isHostNetwork: boolean;
  /** The gossip port for pods that have no port annotation. If `undefined`, this node's own port is used. */
  readonly port: number | undefined;
}

/** The pod annotation that go-discover uses for the gossip port. Its value is a port number or a port name. */
const portAnnotation = 'consul.hashicorp.com/auto-join-port';

/** Returns the pod's address as `ip` or `ip:port`. Returns `undefined` if the pod cannot be joined. */
export function seedOf(pod: Pod, choice: AddressChoice): string | undefined {
  const ip = parseIp((choice.isHostNetwork ? pod.status?.hostIP : pod.status?.podIP) ?? '');
  if (ip === undefined || !mayGossip(pod)) return undefined;
  const annotation = pod.metadata?.annotations?.[portAnnotation] ?? '';
  if (annotation === '') {
    return choice.port === undefined ? ip : formatAddress({ ip, port: choice.port });
  }
  const port = namedPort(pod, annotation, choice) ?? parsePort(annotation);
  return port === undefined ? undefined : formatAddress({ ip, port });
}

/** Parses a decimal port from 1 to 65535. */
export function parsePort(text: string): number | undefined {
  const port = /^\d{1,5}$/.test(text) ? Number(text) : 0;
  return port >= 1 && port <= 65_535 ? port : undefined;
}

/**
 * Whether a Folkmoot node might be running in the pod. The pod does not have to be ready, because its readiness can
 * depend on joining the cluster. A pending pod is accepted too: its status might be outdated, or the node might already
 * run in a sidecar. A finished pod is refused, because another pod might have taken its address.
 */
function mayGossip({ metadata, status }: Pod): boolean {
  const hasEnded = status?.phase === 'Succeeded' || status?.phase === 'Failed';
  return !hasEnded && metadata?.deletionTimestamp === undefined;
}

function namedPort({ spec }: Pod, name: string, choice: AddressChoice): number | undefined {
  return [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])]
    .flatMap(({ ports }) => ports ?? [])
    .filter((port) => port.name === name)
    .map((port) => (choice.isHostNetwork ? port.hostPort : port.containerPort))
    .find((port) => port !== undefined && port > 0);
}
