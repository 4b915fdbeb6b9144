/** The options of a node: their documentation, their checks, and their conversion into the options of the runtime. */

import { hostname, networkInterfaces } from 'node:os';

import type { ProtocolLimits, ProtocolTiming } from '../core/options.ts';
import { journalEntriesMaxDefault } from '../diagnostics/journal/journal.ts';
import { isIpAllowed } from '../model/address.ts';
import { consulGossipPort, gossipPort } from '../model/default-ports.ts';
import { openResolver } from '../seeds/name-resolver.ts';
import type { OpenResolver } from '../seeds/name-resolver.ts';
import { loadKeyringFile } from '../workers/keyring-file.ts';
import type { RuntimeOptions } from '../workers/runtime.ts';
import type { Transport } from '../workers/transport.ts';
import type { Interfaces } from './advertise.ts';
import { privateAddress } from './advertise.ts';
import { parseConsul, withConsulTags } from './consul-option.ts';
import type { ConsulMemberInput, ConsulMembership } from './consul-option.ts';
import { resolveDelegates } from './delegates.ts';
import type { Delegates } from './delegates.ts';
import { resolveLogger } from './logger.ts';
import type { NodeLogger } from './logger.ts';
import { limitRules, timingRules } from './number-rules.ts';
import type { NumberRule } from '../model/parse-option.ts';
import type { KeyInput, TagsInput } from './option-values.ts';
import { parseBoolean, parseInteger } from '../model/parse-option.ts';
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
import { parseSeeds } from './seeding/seed-options.ts';
import type { Seed, SeedPlan } from './seeding/seed-options.ts';
import { withSharing } from './sharing-option.ts';
import { parseSnapshot } from './snapshot-option.ts';
import type { SnapshotInput } from './snapshot-option.ts';
import { defaultLimits, profiles, receiveBufferBytesDefault } from './profiles.ts';
import type { ProfileName } from './profiles.ts';
import { parseRecorder } from './recorder-option.ts';
import type { RecorderInput } from './recorder-option.ts';
import { parseStages } from './verify-option.ts';
import type { VerifyInput } from './verify-option.ts';

/** The settings of the option `limits`: Serf's own, and our bounds. */
export type LimitsInput = Partial<
  Omit<ProtocolLimits, 'packetOverheadBytes' | 'allowedCidrs' | 'consults'>
>;

/** How a node is set up. Every field has a default; `{}` is a node as `serf agent` would start it. */
export interface NodeOptions {
  /**
   * The name of this node, unique in the cluster. Any text of 1 to 128 bytes of UTF-8 (the limit that Serf
   * has where it validates names). Default: the host name.
   */
  readonly name?: string | undefined;
  /**
   * The address to listen on, for UDP and TCP. `'127.0.0.1:7946'`, `'[::1]:7946'`, `':7946'`, an IP address
   * alone (port 7946), or port 0 to let the kernel choose one. `0.0.0.0` and `::` accept both IPv4 and IPv6.
   * Default `'0.0.0.0:7946'`.
   */
  readonly bind?: string | undefined;
  /**
   * The address at which other members reach this node. It has the forms of `bind`; its default port is the
   * bound one. Default: the bound one, or a private one of this machine.
   */
  readonly advertise?: string | undefined;
  /**
   * Where other members may be: addresses, host names, SRV names, `provider=k8s …`, `provider=mdns …`, `exec=…`
   * and functions. They are tried in the background, and again for as long as the node runs. Default: none.
   * More: docs/SEEDS.md.
   */
  readonly seeds?: readonly Seed[] | undefined;
  /**
   * The time between two look-ups of a seed in a settled cluster; 0: none while another member is alive. Default
   * 60,000. More: docs/SEEDS.md#healing.
   */
  readonly seedIntervalMs?: number | undefined;
  /**
   * The node is not ready before it knows this many live members, itself included. Default 1. More:
   * docs/SEEDS.md#ready.
   */
  readonly minMembers?: number | undefined;
  /**
   * The timing: `'lan'`, `'wan'`, `'local'` or an object such as `{ ...profiles.lan, probeIntervalMs: 500 }`.
   * Fields that an object lacks are those of `'lan'`. Use the same in the whole cluster. Fields: {@link
   * ProtocolTiming}. Default `'lan'`. More: docs/LIMITS.md#timing.
   */
  readonly profile?: ProfileName | Partial<ProtocolTiming> | undefined;
  /** What all members see of this node: at most 512 bytes encoded (`ERR_TAGS_SIZE`). Default: none. */
  readonly tags?: TagsInput | undefined;
  /**
   * The key that encrypts all that is sent: 16, 24 or 32 bytes, or their base64. `folkmoot keygen` and `serf
   * keygen` print one. Default: no encryption.
   */
  readonly encryptKey?: KeyInput | undefined;
  /**
   * Further keys that are accepted, at most 64. The first is the primary one if there is no `encryptKey`.
   * Default: none. More: docs/MESSAGING.md#keys.
   */
  readonly keys?: readonly KeyInput[] | undefined;
  /**
   * The path of a keyring file in Serf's format, instead of these. It is a JSON array of base64 keys, the
   * primary one first, must exist, and is read at the start. When any member changes the keys (`node.keys`),
   * the change is written to the file before it is reported as done; without a file, key changes are lost
   * when the node ends. Default: none. More: docs/MESSAGING.md#keys.
   */
  readonly keyringFile?: string | undefined;
  /**
   * The path of a snapshot file in Serf's format, or its settings: by it, a killed node rejoins. It stores
   * the members that this node knew and its Lamport times. At the next start, the node rejoins these members
   * in the background, unless it had left the cluster, and it does not emit events from before again.
   * Default: none. More: docs/SNAPSHOT.md.
   */
  readonly snapshot?: string | SnapshotInput | undefined;
  /**
   * Makes this node a client of a Consul cluster: `{ datacenter: 'dc1' }`. It takes part in the gossip of
   * Consul's agents, and is in their catalog. Its `encryptKey` is their `encrypt`; the default port, here and
   * in `join`, is 8301. Fields: {@link ConsulMemberInput}. Default: none. More:
   * docs/BACKENDS.md#a-member-of-consuls-pool.
   */
  readonly consul?: ConsulMemberInput | undefined;
  /**
   * The path of a Unix socket by which all processes that give it are one member. The first runs the protocol,
   * and another takes over when it ends. Default: none. More: docs/PROCESSES.md.
   */
  readonly sharedSocket?: string | undefined;
  /** Separates clusters that share a network: at most 255 bytes. Default: none. */
  readonly label?: string | undefined;
  /**
   * `{ incoming, outgoing }`: the stages by which a key is turned on in a running cluster. Fields: {@link
   * VerifyInput}. Default: both `true`. More: docs/guides/UPGRADING.md#turn-on-a-key-or-a-label.
   */
  readonly encryptVerify?: VerifyInput | undefined;
  /** The same for a label. Default: both `true`. More: docs/guides/UPGRADING.md#turn-on-a-key-or-a-label. */
  readonly labelVerify?: VerifyInput | undefined;
  /**
   * `true` compresses whatever gets smaller, as Serf; `false` nothing. Compressed messages from others are
   * always accepted, and compression does not reduce the number of packets. Default: streams of 64 KiB to 2
   * MiB. More: docs/internals/adr/0014-packets-are-not-compressed.md.
   */
  readonly compression?: boolean | undefined;
  /**
   * Networks that members may be in, such as `'10.0.0.0/8'`; messages about others are dropped and counted
   * (`not-allowed`). Default: any.
   */
  readonly allowedCidrs?: readonly string[] | undefined;
  /**
   * Sizes, timeouts and switches. Fields: {@link ProtocolLimits}. Default: as Serf. More:
   * docs/LIMITS.md#limits-of-a-node.
   */
  readonly limits?: LimitsInput | undefined;
  /**
   * Functions that decide who may join, how long failed members are kept, and which messages are delivered.
   * Default: none. More: docs/MESSAGING.md#delegates.
   */
  readonly delegates?: Delegates | undefined;
  /**
   * `'worker'`: the protocol runs in a thread of its own; `'inline'`: on the main thread, for tests and small
   * programs. From a thread of its own, other members do not suspect this node while its main thread is
   * blocked. Default `'worker'`.
   */
  readonly runtime?: 'worker' | 'inline' | undefined;
  /**
   * A function that creates the transport, for tests without sockets. Only with `runtime: 'inline'`, since a
   * function cannot be passed to a thread. Default: UDP and TCP.
   */
  readonly transport?: (() => Transport) | undefined;
  /**
   * Bytes of the UDP socket's receive buffer; a kernel that grants less is reported by a warning and in
   * `stats()`. Default 4 MiB.
   */
  readonly receiveBufferBytes?: number | undefined;
  /** How many of the latest facts are kept. Default 10,000. More: docs/OBSERVING.md. */
  readonly journalEntriesMax?: number | undefined;
  /**
   * `true`, or `{ inputsMax, bytesMax }`: keeps the latest inputs of the engine for a replay. It costs up to
   * `bytesMax` of memory, and some microseconds per input. Default: off. More:
   * docs/OBSERVING.md#the-flight-recorder.
   */
  readonly recorder?: RecorderInput | undefined;
  /**
   * A pino logger, or `false`. Any object with the methods `debug`, `info`, `warn` and `error` will do,
   * called with fields and a text. Default: warnings and errors as JSON on standard error.
   */
  readonly logger?: NodeLogger | false | undefined;
}

/** Options after resolution: complete and checked. */
export interface ResolvedOptions {
  readonly runtime: RuntimeOptions;
  readonly runtimeKind: 'worker' | 'inline';
  readonly transport: (() => Transport) | undefined;
  readonly journalEntriesMax: number;
  readonly logger: NodeLogger;
  readonly delegates: Delegates;
  /** `undefined`: not in a pool of Consul. */
  readonly consul: ConsulMembership | undefined;
  readonly seeding: SeedPlan;
  /** What the main thread asks of its machine. The simulator has its own. */
  readonly host: { readonly openResolver: OpenResolver; readonly interfaces: () => Interfaces };
}

/**
 * Resolves and checks options.
 *
 * @throws FolkmootError `ERR_OPTION` naming the option, its value and the remedy; `ERR_TAGS_SIZE`.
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

/**
 * Minimum size of compressed messages if the option `compression` is not set
 * (docs/internals/adr/0014-packets-are-not-compressed.md).
 */
export const compressedBytesMinDefault = 64 * 1024;

function compressedBytesMinOf(compression: boolean | undefined): number {
  if (compression === undefined) return compressedBytesMinDefault;
  return parseBoolean('compression', compression) ? 0 : Infinity;
}

// Written as the keys of an object, so that the compiler reports a name that is missing here.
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

const flags = [
  'gossipAtOnce',
  'streamProbes',
  'coordinates',
  'nameConflictResolution',
  'tethers',
] as const;
type Flag = (typeof flags)[number];

function resolveTiming(profile: unknown): ProtocolTiming {
  if (typeof profile === 'string') {
    return profiles[parseChoice('profile', profile, ['lan', 'wan', 'local'])];
  }
  if (typeof profile !== 'object' || profile === null) {
    throw optionError('profile', profile, "Give 'lan', 'wan', 'local' or an object of timings.");
  }
  refuseUnknown('profile', profile, Object.keys(timingRules));
  const given = new Map<string, unknown>(Object.entries(profile));
  const timing = resolveNumbers('profile', given, profiles.lan, timingRules);
  if (timing.probeTimeoutMs <= timing.probeIntervalMs) return timing;
  throw optionError(
    'profile.probeTimeoutMs',
    timing.probeTimeoutMs,
    `Give at most probeIntervalMs (${timing.probeIntervalMs}): a probe ends with its interval.`,
  );
}

function resolveLimits(input: unknown): typeof defaultLimits {
  if (typeof input !== 'object' || input === null) {
    throw optionError('limits', input, 'Give an object such as { membersMax: 1000 }.');
  }
  const { allowedCidrs, consults, ...defaults } = defaultLimits;
  refuseUnknown('limits', input, [...flags, ...Object.keys(limitRules)]);
  const given = new Map<string, unknown>(Object.entries(input));
  const flag = (name: Flag): boolean =>
    parseBoolean(`limits.${name}`, given.get(name) ?? defaults[name]);
  return {
    ...resolveNumbers('limits', given, defaults, limitRules),
    allowedCidrs,
    consults,
    gossipAtOnce: flag('gossipAtOnce'),
    streamProbes: flag('streamProbes'),
    coordinates: flag('coordinates'),
    tethers: flag('tethers'),
    nameConflictResolution: flag('nameConflictResolution'),
  };
}

function resolveNumbers<K extends string>(
  group: string,
  given: ReadonlyMap<string, unknown>,
  defaults: Readonly<Record<K, number>>,
  rules: Readonly<Record<K, NumberRule>>,
): Record<K, number> {
  const names = Object.keys(rules) as K[]; // `rules` is our own object, with exactly the keys K.
  const resolved = names.map((name) => {
    const value = given.get(name) ?? defaults[name];
    return [name, parseInteger(`${group}.${name}`, value, rules[name])] as const;
  });
  return Object.fromEntries(resolved) as Record<K, number>; // One entry for each of K.
}

/** The initial keys, and the file in which they are kept. */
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
