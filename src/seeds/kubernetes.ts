/** The seed source `provider=k8s`, which finds pods by a selector. The syntax follows HashiCorp's go-discover. */

import { booleanOf } from '../options/boolean-text.ts';
import type { NoFields } from '../utils/every-field.ts';
import { optionError } from '../options/option-error.ts';
import { checked, matching, parseOptions, string } from '../options/option-table.ts';
import type { OptionTable } from '../options/option-table.ts';
import { processNow } from '../system/time/process-now.ts';
import { RetryAfter } from '../system/requests/retry-after.ts';
import { redactValue } from '../system/secrets/secrets.ts';
import { listPods, ownPod } from './kubernetes-api.ts';
import type { PodEnvironment } from './kubernetes-api.ts';
import { parsePort, seedOf } from './kubernetes-pod.ts';
import type { LookUp } from './source.ts';

/** The keys that `provider=k8s` accepts. All except `port` come from go-discover. */
const keys = {
  namespace: {
    initial: '',
    parse: matching(
      /^(?:[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?)?$/,
      'Use up to 63 lowercase letters, digits and hyphens.',
      redactValue,
    ),
  },
  label_selector: { initial: '', parse: string() },
  field_selector: { initial: '', parse: string() },
  host_network: {
    initial: '',
    parse: checked<string>(
      (text) => text === '' || booleanOf(String(text)) !== undefined,
      'Use true or false.',
      redactValue,
    ),
  },
  port: {
    initial: '',
    parse: checked<string>(
      (text) => text === '' || parsePort(String(text)) !== undefined,
      'Use a number from 1 to 65535.',
      redactValue,
    ),
  },
} satisfies OptionTable;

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
  const values = parseOptions(keys, given, 'k8s');
  const { namespace, label_selector, field_selector, host_network, port, ...uncopied } = values;
  void (uncopied satisfies NoFields);
  const query = {
    namespace: namespace || undefined,
    labelSelector: label_selector,
    fieldSelector: field_selector,
  };
  const choice = { isHostNetwork: booleanOf(host_network) === true, port: parsePort(port) };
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
