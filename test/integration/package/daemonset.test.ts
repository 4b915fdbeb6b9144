/** What can be checked of the DaemonSet without Kubernetes. */
// @module-tag long

import { readFileSync } from 'node:fs';

import { expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';

it.each(['read', 'write'])('the DaemonSet requires a %s token from its Secret', (access) => {
  const file = new URL('../../../packaging/kubernetes/daemonset.yaml', import.meta.url);
  const [manifest] = parseAllDocuments(readFileSync(file, 'utf8'));
  expect(manifest?.toJS().spec.template.spec.containers[0].env).toContainEqual({
    name: `FOLKMOOT_HTTP_${access.toUpperCase()}_TOKEN`,
    valueFrom: { secretKeyRef: { name: 'folkmoot', key: `http-${access}-token` } },
  });
});
