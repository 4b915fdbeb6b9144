/** The keys for what Serf's agent does not have: labels, the registry, the data folder and the like. */

import { timerMsMax } from '../../model/timer.ts';
import { receiveBufferBytesDefault } from '../../node/profiles.ts';
import type { ConfigKey } from './config-key.ts';

export const ownKeys = {
  disableTethers: {
    name: 'disable_tethers',
    kind: 'bool',
    help: 'do not watch processes by idle connections',
    own: true,
  },
  label: {
    name: 'label',
    kind: 'text',
    flag: 'label',
    help: 'separates clusters that share a network',
    own: true,
  },
  encryptVerifyIncoming: {
    name: 'encrypt_verify_incoming',
    kind: 'bool',
    flag: 'encrypt-verify-incoming',
    help: 'false: also accept messages without the key',
    own: true,
  },
  encryptVerifyOutgoing: {
    name: 'encrypt_verify_outgoing',
    kind: 'bool',
    flag: 'encrypt-verify-outgoing',
    help: 'false: do not send with the key yet',
    own: true,
  },
  labelVerifyIncoming: {
    name: 'label_verify_incoming',
    kind: 'bool',
    flag: 'label-verify-incoming',
    help: 'false: also accept messages without the label',
    own: true,
  },
  labelVerifyOutgoing: {
    name: 'label_verify_outgoing',
    kind: 'bool',
    flag: 'label-verify-outgoing',
    help: 'false: do not send with the label yet',
    own: true,
  },
  allowUnauthenticatedRpc: {
    name: 'allow_unauthenticated_rpc',
    kind: 'bool',
    flag: 'allow-unauthenticated-rpc',
    help: 'serve RPC beyond this machine without an auth key',
    own: true,
  },
  handlerTimeoutMs: {
    name: 'handler_timeout',
    kind: 'duration',
    flag: 'handler-timeout',
    help: 'end a script after this; 0: never',
    initial: 0,
    range: { min: 0, max: timerMsMax },
    isZeroValid: true,
    own: true,
  },
  handlerConcurrency: {
    name: 'handler_concurrency',
    kind: 'integer',
    flag: 'handler-concurrency',
    help: 'how many scripts run at once',
    initial: 1,
    range: { min: 1, max: 256 },
    own: true,
  },
  logFormat: {
    name: 'log_format',
    kind: 'text',
    flag: 'log-format',
    help: 'serf, json or journald',
    initial: 'serf',
    own: true,
  },
  registry: {
    name: 'registry',
    kind: 'bool',
    flag: 'registry',
    help: 'take part in the registry of services',
    own: true,
  },
  zone: {
    name: 'zone',
    kind: 'text',
    flag: 'zone',
    help: 'where this node is, for its services',
    own: true,
  },
  services: { name: 'services', kind: 'services', help: 'services to register', own: true },
  dataDir: {
    name: 'data_dir',
    kind: 'text',
    flag: 'data-dir',
    help: 'folder that keeps what clients have registered over restarts',
    own: true,
  },
  allowedCidrs: {
    name: 'allowed_cidrs',
    kind: 'texts',
    help: 'the networks that members may be in; else any',
    own: true,
  },
  journalEntriesMax: {
    name: 'journal_entries_max',
    kind: 'integer',
    help: 'facts that are kept, for why and the page',
    own: true,
  },
  receiveBufferBytes: {
    name: 'receive_buffer_bytes',
    kind: 'integer',
    help: "bytes of the UDP socket's receive buffer",
    initial: receiveBufferBytesDefault,
    own: true,
  },
} as const satisfies Readonly<Record<string, ConfigKey>>;
