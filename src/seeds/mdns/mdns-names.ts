/** Builds the mDNS service name under which a cluster's members are found. Serf's agents use the same name. */

import { Buffer } from 'node:buffer';

import { FolkmootError } from '../../model/error.ts';

export const labelBytesMax = 63;

/** The DNS name under which all members of a cluster are found. The name has no trailing dot. */
export function serviceName(cluster: string): string {
  return `_serf_${cluster}._tcp.local`;
}

/** @throws FolkmootError `ERR_OPTION` if the cluster's name does not fit into a DNS name. */
export function checkCluster(cluster: string, option: string): void {
  const labels = serviceName(cluster).split('.');
  if (labels.every((label) => label !== '' && Buffer.byteLength(label) <= labelBytesMax)) return;
  const bytesMax = labelBytesMax - '_serf_'.length;
  const text = `${option} is '${cluster}', which is not a valid mDNS name. Use at most ${bytesMax} bytes.`;
  throw new FolkmootError('ERR_OPTION', text, { option, value: cluster });
}
