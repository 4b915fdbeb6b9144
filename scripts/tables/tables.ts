/** The tables of the manual that are made from the code, by the names in their markers. */

import { configKeysTables } from './config-keys.ts';
import { conformanceTable } from './conformance.ts';
import { consulDifferencesTable } from './consul-differences.ts';
import { dropReasonsTable } from './drop-reasons.ts';
import { errorsTable } from './errors.ts';
import { lifecycleSketch, lifecycleTable } from './lifecycle.ts';
import { nodeLimitsTable, registryLimitsTable, timingTable } from './limits.ts';
import { metricsTable } from './metrics.ts';
import { optionsTable } from './options.ts';
import { partitionStates } from './partition-states.ts';

import { servedStates } from './served-states.ts';
import { serviceRecordTable } from './service-record.ts';
import { sizingTable } from './sizing.ts';
import { subcommandsTable } from './subcommands.ts';

export const tables: Readonly<Record<string, () => string>> = {
  'backend-options': () =>
    optionsTable(['backends/settings/server-options.ts', 'ServerRegistryOptions']),
  'config-keys': configKeysTables,
  conformance: conformanceTable,
  'consul-options': () => optionsTable(['backends/consul/connect-consul.ts', 'ConsulOptions']),
  'consul-differences': consulDifferencesTable,
  'drop-reasons': dropReasonsTable,
  errors: errorsTable,
  'etcd-options': () => optionsTable(['backends/etcd/connect-etcd.ts', 'EtcdOptions']),
  lifecycle: lifecycleTable,
  'lifecycle-sketch': lifecycleSketch,
  metrics: metricsTable,
  'node-limits': nodeLimitsTable,
  'node-options': () => optionsTable(['node/options/node-options.ts', 'NodeOptions']),
  'partition-states': partitionStates,
  'registry-limits': registryLimitsTable,
  'registry-options': () =>
    optionsTable(['registry/options/registry-options.ts', 'RegistryOptions']),
  'served-states': servedStates,
  'service-options': () => optionsTable(['registry/options/service-options.ts', 'ServiceInput']),
  'service-record': serviceRecordTable,
  sizing: sizingTable,
  subcommands: subcommandsTable,
  timing: timingTable,
  'zookeeper-options': () =>
    optionsTable(['backends/zookeeper/connect-zookeeper.ts', 'ZooKeeperOptions']),
};
