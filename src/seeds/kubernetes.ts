/** The seed source `provider=k8s`, which finds pods by a selector. The syntax follows HashiCorp's go-discover. */

import { refuseUnknown } from '../model/known-options.ts';
import { optionError } from '../model/option-error.ts';
import { processNow } from '../system/process-now.ts';
import { RetryAfter } from '../system/retry-after.ts';
import { shownAddress } from '../system/secrets.ts';
import { listPods, ownPod } from './kubernetes-api.ts';
import type { PodEnvironment } from './kubernetes-api.ts';
import { parsePort, seedOf } from './kubernetes-pod.ts';
import type { LookUp } from './source.ts';

/** The keys that `provider=k8s` accepts. All except `port` come from go-discover. */
const keys = ['namespace', 'label_selector', 'field_selector', 'host_network', 'port'];

/**
 * Creates the look-up function for a `provider=k8s` seed. As in go-discover, an empty value counts as unset.
 *
 * @throws FolkmootError `ERR_OPTION` for an unknown key or an invalid value.
 */
export function kubernetesSource(
  settings: ReadonlyMap<string, string>,
  environment: PodEnvironment = ownPod(),
): LookUp {
  refuseKubeconfig(settings.get('kubeconfig') ?? '');
  const given = Object.fromEntries([...settings].filter(([key]) => key !== 'kubeconfig'));
  refuseUnknown('k8s', given, keys);
  const query = {
    namespace: namespaceOf(given['namespace'] ?? ''),
    labelSelector: given['label_selector'] ?? '',
    fieldSelector: given['field_selector'] ?? '',
  };
  const choice = {
    isHostNetwork: isHostNetworkOf(given['host_network'] ?? ''),
    port: portOf(given['port'] ?? ''),
  };
  const retryAfter = new RetryAfter(processNow);
  return async (signal) => {
    const seeds = new Set<string>();
    for await (const pod of listPods(query, { environment, retryAfter }, signal)) {
      const seed = seedOf(pod, choice);
      if (seed !== undefined) seeds.add(seed);
    }
    return [...seeds];
  };
}

function refuseKubeconfig(path: string): void {
  if (path === '') return;
  throw optionError(
    'k8s.kubeconfig',
    path,
    "Folkmoot only uses the pod's service account. Outside a pod, let kubectl list the addresses: " +
      'exec=kubectl get pods -l app=web -o "jsonpath={.items[*].status.podIP}"',
  );
}

function namespaceOf(text: string): string | undefined {
  if (text === '') return undefined;
  if (/^[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/.test(text)) return text;
  throw optionError(
    'k8s.namespace',
    shownAddress(text),
    'Use up to 63 lowercase letters, digits and hyphens.',
  );
}

/** Parses a boolean. Accepts the same words as Go's `strconv.ParseBool`, but ignores case. `''` means `false`. */
function isHostNetworkOf(text: string): boolean {
  if (/^(?:1|t|true)$/i.test(text)) return true;
  if (/^(?:0|f|false|)$/i.test(text)) return false;
  throw optionError('k8s.host_network', shownAddress(text), 'Use true or false.');
}

function portOf(text: string): number | undefined {
  const port = parsePort(text);
  if (port !== undefined || text === '') return port;
  throw optionError('k8s.port', shownAddress(text), 'Use a number from 1 to 65535.');
}
