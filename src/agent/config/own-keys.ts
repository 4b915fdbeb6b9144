/** The configuration keys for features that Serf lacks, such as labels, the registry and the data folder. */

import { timerMsMax } from '../../model/timer.ts';
import { receiveBufferBytesDefault } from '../../node/options/profiles.ts';
import { asOwn } from './config-key.ts';

export const ownKeys = asOwn({
  disableTethers: {
    name: 'disable_tethers',
    kind: 'bool',
    help: 'do not use idle TCP connections to detect crashed members',
  },
  label: {
    name: 'label',
    kind: 'text',
    flag: 'label',
    help: 'label that separates clusters on the same network',
  },
  encryptVerifyIncoming: {
    name: 'encrypt_verify_incoming',
    kind: 'bool',
    flag: 'encrypt-verify-incoming',
    help: 'if false, also accept unencrypted messages',
  },
  encryptVerifyOutgoing: {
    name: 'encrypt_verify_outgoing',
    kind: 'bool',
    flag: 'encrypt-verify-outgoing',
    help: 'if false, send messages unencrypted',
  },
  labelVerifyIncoming: {
    name: 'label_verify_incoming',
    kind: 'bool',
    flag: 'label-verify-incoming',
    help: 'if false, also accept messages without the label',
  },
  labelVerifyOutgoing: {
    name: 'label_verify_outgoing',
    kind: 'bool',
    flag: 'label-verify-outgoing',
    help: 'if false, send messages without the label',
  },
  allowUnauthenticatedRpc: {
    name: 'allow_unauthenticated_rpc',
    kind: 'bool',
    flag: 'allow-unauthenticated-rpc',
    help: 'allow RPC from other machines without an auth key',
  },
  handlerTimeoutMs: {
    name: 'handler_timeout',
    kind: 'duration',
    flag: 'handler-timeout',
    help: 'kill an event handler after this time; 0: never',
    initial: 0,
    range: { min: 0, max: timerMsMax },
    isZeroValid: true,
  },
  handlerConcurrency: {
    name: 'handler_concurrency',
    kind: 'integer',
    flag: 'handler-concurrency',
    help: 'how many event handlers may run at once',
    initial: 1,
    range: { min: 1, max: 256 },
  },
  logFormat: {
    name: 'log_format',
    kind: 'text',
    flag: 'log-format',
    help: 'log format: serf, json or journald',
    initial: 'serf',
  },
  registry: {
    name: 'registry',
    kind: 'bool',
    flag: 'registry',
    help: 'turn on the service registry',
  },
  zone: {
    name: 'zone',
    kind: 'text',
    flag: 'zone',
    help: 'default zone of the services on this node',
  },
  services: { name: 'services', kind: 'services', help: 'services to register' },
  checks: { name: 'checks', kind: 'checks', help: "health checks in Consul's format" },
  dataDir: {
    name: 'data_dir',
    kind: 'text',
    flag: 'data-dir',
    help: 'folder that stores registered services across restarts',
  },
  disableSnapshotServices: {
    name: 'disable_snapshot_services',
    kind: 'bool',
    flag: 'disable-snapshot-services',
    help: 'without data_dir, do not store registrations and maintenance beside the snapshot',
  },
  allowedCidrs: {
    name: 'allowed_cidrs',
    kind: 'texts',
    help: 'networks in which members are allowed (default: any)',
  },
  journalEntriesMax: {
    name: 'journal_entries_max',
    kind: 'integer',
    help: 'how many membership changes are kept for "why" and the web page',
  },
  receiveBufferBytes: {
    name: 'receive_buffer_bytes',
    kind: 'integer',
    help: 'size of the UDP receive buffer, in bytes',
    initial: receiveBufferBytesDefault,
  },
});
