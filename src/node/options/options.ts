/** Validates the options of a node, and converts them into the options of the runtime. */

import { hostname, networkInterfaces } from 'node:os';

import type { ProtocolLimits, ProtocolTiming } from '../../core/options.ts';
import { journalEntriesMaxDefault } from '../../journal/journal.ts';
import { isIpAllowed } from '../../model/address.ts';
import { consulGossipPort, gossipPort } from '../../model/default-ports.ts';
import { openResolver } from '../../seeds/name-resolver.ts';
import type { OpenResolver } from '../../seeds/name-resolver.ts';
import { loadKeyringFile } from '../../workers/storage/keyring-file.ts';
import type { RuntimeOptions } from '../../workers/runtime.ts';
import type { Transport } from '../../workers/network/transport.ts';
import type { Interfaces } from '../joining/advertise.ts';
import { privateAddress } from '../joining/advertise.ts';
import { parseConsul, withConsulTags } from './consul-option.ts';
import type { ConsulMemberInput, ConsulMembership } from './consul-option.ts';
import { resolveDelegates } from '../delegates.ts';
import type { Delegates } from '../delegates.ts';
import { resolveLogger } from '../logger.ts';
import type { NodeLogger } from '../logger.ts';
import { resolveLimits, resolveTiming } from './limits.ts';
import type { KeyInput, TagsInput } from './option-values.ts';
import { parseBoolean, parseInteger } from '../../model/parse-option.ts';
import {
  isWildcard,
  optionError,
  parseChoice,
  parseCidrs,
  parseKeys,
  parseLabel,
  parseName,
  parseSocketAddress,
  parseTags,
  refuseUnknown,
} from './option-values.ts';
import { parseSeeds } from '../seeding/seed-options.ts';
import type { Seed, SeedPlan } from '../seeding/seed-options.ts';
import { withSharing } from './sharing-option.ts';
import { parseSnapshot } from './snapshot-option.ts';
import type { SnapshotInput } from './snapshot-option.ts';
import { receiveBufferBytesDefault } from './profiles.ts';
import type { ProfileName } from './profiles.ts';
import { parseRecorder } from './recorder-option.ts';
import type { RecorderInput } from './recorder-option.ts';
import { parseStages } from './verify-option.ts';
import type { VerifyInput } from './verify-option.ts';

/** The type of the option `limits`: any subset of the node's limits. */
export type LimitsInput = Partial<
  Omit<ProtocolLimits, 'packetOverheadBytes' | 'allowedCidrs' | 'consults'>
>;

/** The options of `createNode`. With `{}`, the node has the same settings as a `serf agent` without flags. */
export interface NodeOptions {
  /**
   * The name of this node, which must be unique in the cluster. It has 1 to 128 bytes of UTF-8. Default: the host name.
   */
  readonly name?: string | undefined;
  /**
   * The address to listen on, for UDP and TCP. Examples are `'127.0.0.1:7946'`, `'[::1]:7946'`, `':7946'` and
   * `'10.0.0.5'`. With port 0, the system chooses a free port. `0.0.0.0` and `::` accept both IPv4 and IPv6. Default
   * `'0.0.0.0:7946'`.
   */
  readonly bind?: string | undefined;
  /**
   * The address at which other members reach this node. It has the same forms as `bind`, and its port defaults to the
   * bound port. Default: the `bind` address, or a private IP address if `bind` is a wildcard.
   */
  readonly advertise?: string | undefined;
  /**
   * Where to look for other members: addresses, host names, SRV names, `provider=k8s …`, `provider=mdns …`, `exec=…` or
   * functions. While the node runs, it keeps trying the seeds in the background. Default: none. More:
   * docs/reference/SEEDS.md.
   */
  readonly seeds?: readonly Seed[] | undefined;
  /**
   * The time between two look-ups of the seeds in a stable cluster, in milliseconds. With 0, the node looks up the
   * seeds only while it has no live peer. Default 60,000. More: docs/reference/SEEDS.md#healing.
   */
  readonly seedIntervalMs?: number | undefined;
  /**
   * Minimum number of live members, including this node, that the node must know before it is ready. Default 1. More:
   * docs/reference/SEEDS.md#ready.
   */
  readonly minMembers?: number | undefined;
  /**
   * The timing of the protocol: `'lan'`, `'wan'`, `'local'`, or a {@link ProtocolTiming} object such as
   * `{ ...profiles.lan, probeIntervalMs: 500 }`. Fields that you omit get the values of `'lan'`. Use the same timing on
   * all members. Default `'lan'`. More: docs/operations/LIMITS.md#timing.
   */
  readonly profile?: ProfileName | Partial<ProtocolTiming> | undefined;
  /** The node's tags: key-value strings that all members can see, at most 512 bytes when encoded. Default: none. */
  readonly tags?: TagsInput | undefined;
  /**
   * The key that encrypts all traffic: 16, 24 or 32 bytes, or their base64 string. `folkmoot keygen` prints a new key.
   * Default: no encryption.
   */
  readonly encryptKey?: KeyInput | undefined;
  /**
   * Up to 64 additional keys for decrypting messages. Without `encryptKey`, the first of these keys is used for
   * encryption. Default: none. More: docs/reference/MESSAGING.md#keys.
   */
  readonly keys?: readonly KeyInput[] | undefined;
  /**
   * The path of a keyring file in Serf's format, to use instead of `encryptKey` and `keys`. The file must exist, and
   * contain a JSON array of base64 keys with the primary key first. The node updates this file when the keys change, so
   * the keys survive a restart. Default: none. More: docs/reference/MESSAGING.md#keys.
   */
  readonly keyringFile?: string | undefined;
  /**
   * The path of a snapshot file, which lets a restarted node rejoin its cluster. The file has Serf's format, and stores
   * the known members and the Lamport times. These times stop the node from emitting old events again. A node that has
   * left the cluster does not rejoin. Pass a {@link SnapshotInput} for more settings. Default: none. More:
   * docs/operations/SNAPSHOT.md.
   */
  readonly snapshot?: string | SnapshotInput | undefined;
  /**
   * Makes this node a client agent in a Consul cluster, for example `{ datacenter: 'dc1' }`. The node takes part in
   * Consul's gossip, and appears in Consul's catalog. Set `encryptKey` to the value of Consul's setting `encrypt`. The
   * default port of `bind` and `join` becomes 8301. Default: none. More:
   * docs/reference/BACKENDS.md#a-member-of-consuls-pool.
   */
  readonly consul?: ConsulMemberInput | undefined;
  /**
   * The path of a Unix socket through which several processes act as one member. The first process runs the protocol.
   * When that process exits, another takes over. Default: none. More: docs/reference/PROCESSES.md.
   */
  readonly sharedSocket?: string | undefined;
  /**
   * A name of up to 255 bytes that separates clusters on the same network. A node ignores messages with another label.
   * Default: none.
   */
  readonly label?: string | undefined;
  /**
   * Whether messages must be encrypted, given as `{ incoming, outgoing }`. Set these fields to `false` while you add a
   * key to a running cluster. Default: both `true`. More: docs/guides/UPGRADING.md#turn-on-a-key-or-a-label.
   */
  readonly encryptVerify?: VerifyInput | undefined;
  /**
   * Whether messages must carry the cluster's `label`, given as `{ incoming, outgoing }`. Set these fields to `false`
   * while you add a label to a running cluster. Default: both `true`. More:
   * docs/guides/UPGRADING.md#turn-on-a-key-or-a-label.
   */
  readonly labelVerify?: VerifyInput | undefined;
  /**
   * With `true`, the node compresses packets and TCP messages, as Serf does. With `false`, the node
   * compresses nothing. The node always accepts compressed messages. Default: only TCP messages of 64 KiB to 2 MiB are
   * compressed. More: docs/internals/adr/0014-packets-are-not-compressed.md.
   */
  readonly compression?: boolean | undefined;
  /**
   * The networks that members' addresses must belong to, such as `['10.0.0.0/8']`. Messages about other addresses are
   * dropped, and counted as `not-allowed`. Default: all networks.
   */
  readonly allowedCidrs?: readonly string[] | undefined;
  /**
   * Overrides for sizes, timeouts and protocol features. {@link ProtocolLimits} lists the fields. Default: as in Serf.
   * More: docs/operations/LIMITS.md#limits-of-a-node.
   */
  readonly limits?: LimitsInput | undefined;
  /**
   * Functions that decide who may join, how long failed members are kept, and which messages are delivered.
   * Default: none. More: docs/reference/MESSAGING.md#delegates.
   */
  readonly delegates?: Delegates | undefined;
  /**
   * Where the protocol runs: in a worker thread (`'worker'`), or on the main thread (`'inline'`). With `'worker'`, the
   * node keeps answering probes while your main thread is blocked. `'inline'` suits tests and small programs. Default
   * `'worker'`.
   */
  readonly runtime?: 'worker' | 'inline' | undefined;
  /**
   * A function that creates the transport, for tests without sockets. This option needs `runtime: 'inline'`, because a
   * function cannot be passed to a thread. Default: UDP and TCP.
   */
  readonly transport?: (() => Transport) | undefined;
  /**
   * The size of the UDP receive buffer, in bytes. If the kernel grants less, the node logs a warning, and `stats()`
   * shows the real size. Default 4 MiB.
   */
  readonly receiveBufferBytes?: number | undefined;
  /**
   * Maximum number of membership changes that the journal keeps. Default 10,000. More: docs/operations/OBSERVING.md.
   */
  readonly journalEntriesMax?: number | undefined;
  /**
   * Set to `true` or `{ inputsMax, bytesMax }` to record the protocol's latest inputs, so that you can replay them.
   * Recording costs up to `bytesMax` of memory, and a few microseconds per input. Default: off. More:
   * docs/operations/OBSERVING.md#the-flight-recorder.
   */
  readonly recorder?: RecorderInput | undefined;
  /**
   * A pino logger, or `false` for no logging. Any object with the methods `debug`, `info`, `warn` and `error` works.
   * Each method receives an object of fields and a message. Default: warnings and errors, as JSON on standard error.
   */
  readonly logger?: NodeLogger | false | undefined;
}

/** The options of a node after validation, with all defaults filled in. */
export interface ResolvedOptions {
  readonly runtime: RuntimeOptions;
  readonly runtimeKind: 'worker' | 'inline';
  readonly transport: (() => Transport) | undefined;
  readonly journalEntriesMax: number;
  readonly logger: NodeLogger;
  readonly delegates: Delegates;
  /** The settings for joining a Consul cluster. `undefined` if the option `consul` is not set. */
  readonly consul: ConsulMembership | undefined;
  readonly seeding: SeedPlan;
  /** The main thread's functions for DNS and for listing network interfaces. The simulator replaces both functions. */
  readonly host: { readonly openResolver: OpenResolver; readonly interfaces: () => Interfaces };
}

/**
 * Validates the options, and fills in their defaults.
 *
 * @throws FolkmootError `ERR_OPTION` or `ERR_TAGS_SIZE`.
 */
export function resolveOptions(options: NodeOptions, interfaces?: Interfaces): ResolvedOptions {
  refuseUnknown('', options, optionNames);
  const name = parseName(options.name ?? hostname());
  const consul = resolveConsul(options, name);
  const port = consul === undefined ? gossipPort : consulGossipPort;
  const anywhere = { ip: '0.0.0.0', port };
  const bind = parseSocketAddress('bind', options.bind ?? anywhere.ip, anywhere);
  const advertise =
    options.advertise === undefined
      ? isWildcard(bind.ip)
        ? privateAddress(bind, interfaces)
        : undefined
      : parseSocketAddress('advertise', options.advertise, { ip: '', port: 0 });
  const allowedCidrs = parseCidrs(options.allowedCidrs ?? []);
  const recorder = parseRecorder(options.recorder);
  const { ip } = advertise ?? bind;
  if (!isIpAllowed(ip, allowedCidrs)) {
    const remedy = `Give blocks that hold this node's own address ${ip} too.`;
    throw optionError('allowedCidrs', options.allowedCidrs, remedy);
  }
  const { delegates, consults } = resolveDelegates(options.delegates ?? {});
  const runtime: RuntimeOptions = {
    bind,
    advertise,
    engine: {
      name,
      tags: parseTags(withConsulTags(parseTags(options.tags ?? {}), consul)),
      ...(consul !== undefined && { consulPool: consul.pool }),
      ...resolveTiming(options.profile ?? 'lan'),
      ...resolveLimits(options.limits ?? {}),
      allowedCidrs,
      consults,
    },
    ...resolveKeys(options),
    ...(options.snapshot !== undefined && { snapshot: parseSnapshot(options.snapshot) }),
    label: parseLabel(options.label ?? ''),
    compressedBytesMin: compressedBytesMinOf(options.compression),
    receiveBufferBytes: parseInteger(
      'receiveBufferBytes',
      options.receiveBufferBytes ?? receiveBufferBytesDefault,
      { min: 65_536, max: 2 ** 30 },
    ),
    ...(recorder !== undefined && { recorder }),
  };
  return {
    runtime: withSharing({ ...runtime, ...parseStages(options, runtime) }, options),
    ...resolveRuntime(options),
    journalEntriesMax: parseInteger(
      'journalEntriesMax',
      options.journalEntriesMax ?? journalEntriesMaxDefault,
      { min: 1, max: 10_000_000 },
    ),
    logger: resolveLogger(options.logger),
    delegates,
    consul,
    seeding: parseSeeds(options),
    host: { openResolver, interfaces: networkInterfaces },
  };
}

function resolveConsul({ consul, label }: NodeOptions, name: string): ConsulMembership | undefined {
  if (consul === undefined) return undefined;
  if (label !== undefined && label !== '') {
    throw optionError('label', label, "Drop it: Consul's agents have no labels.");
  }
  return parseConsul(consul, name);
}

/** Default minimum message size for compression. See docs/internals/adr/0014-packets-are-not-compressed.md. */
export const compressedBytesMinDefault = 64 * 1024;

function compressedBytesMinOf(compression: boolean | undefined): number {
  if (compression === undefined) return compressedBytesMinDefault;
  return parseBoolean('compression', compression) ? 0 : Infinity;
}

// The names of all options. An object is used instead of an array, so that `satisfies` can detect a missing name.
const optionNames = Object.keys({
  name: 0,
  bind: 0,
  advertise: 0,
  seeds: 0,
  seedIntervalMs: 0,
  minMembers: 0,
  profile: 0,
  tags: 0,
  encryptKey: 0,
  keys: 0,
  keyringFile: 0,
  snapshot: 0,
  consul: 0,
  sharedSocket: 0,
  label: 0,
  encryptVerify: 0,
  labelVerify: 0,
  compression: 0,
  allowedCidrs: 0,
  limits: 0,
  delegates: 0,
  runtime: 0,
  transport: 0,
  receiveBufferBytes: 0,
  journalEntriesMax: 0,
  recorder: 0,
  logger: 0,
} satisfies Record<keyof NodeOptions, 0>);

/** Returns the initial encryption keys, and the keyring file in which they are kept. */
function resolveKeys({
  encryptKey,
  keys,
  keyringFile,
}: NodeOptions): Pick<RuntimeOptions, 'keys' | 'keyringFile'> {
  if (keyringFile === undefined) return { keys: parseKeys(encryptKey, keys) };
  if (typeof keyringFile !== 'string' || keyringFile === '') {
    throw optionError('keyringFile', keyringFile, 'Give the path of a file.');
  }
  if (encryptKey !== undefined || keys !== undefined) {
    const remedy = 'Give it without encryptKey and keys: it says which keys there are.';
    throw optionError('keyringFile', keyringFile, remedy);
  }
  return { keys: loadKeyringFile(keyringFile), keyringFile };
}

function resolveRuntime({
  runtime = 'worker',
  transport,
}: NodeOptions): Pick<ResolvedOptions, 'runtimeKind' | 'transport'> {
  const runtimeKind = parseChoice('runtime', runtime, ['worker', 'inline']);
  if (transport !== undefined && (typeof transport !== 'function' || runtimeKind === 'worker')) {
    throw optionError('transport', transport, "Give a function, together with runtime: 'inline'.");
  }
  return { runtimeKind, transport };
}
