/** `folkmoot register`: registers a service with the agent. */

import { Option } from 'commander';

import type { TaggedAddress } from '../../model/services/service.ts';
import { parseHostPort } from '../../model/addresses/host-port.ts';
import type { RegisteredResponse } from '../../ports/rpc/extensions/registry-commands.ts';
import { badFlag, badValue, durationMs, repeated, wholeNumber } from './flags.ts';
import { askOwn } from './own.ts';
import { printable } from './printable.ts';
import { misuse } from './subcommand.ts';
import type { SubcommandSpec } from './subcommand.ts';

interface RegisterFlags {
  readonly service?: string;
  readonly id?: string;
  readonly port?: string;
  readonly address?: string;
  readonly tag?: readonly string[];
  readonly meta?: readonly string[];
  readonly zone?: string;
  readonly weight?: string;
  readonly warningWeight?: string;
  readonly taggedAddress?: readonly string[];
  readonly http?: readonly string[];
  readonly tcp?: readonly string[];
  readonly grpc?: readonly string[];
  readonly ttl?: string;
  readonly interval?: string;
}

export const registerSubcommand: SubcommandSpec<RegisterFlags> = {
  name: 'register',
  summary: 'Register a service with the agent.',
  usage: '[flags]',
  failure: 'the service is refused, or its id is taken',
  details:
    'An agent with -data-dir or -snapshot restores the service after a restart. ' +
    'Script checks cannot be registered with this command: declare them in the configuration of the agent.',
  examples: [
    ['folkmoot register -service api -port 8080 -http /health', 'with an HTTP check every 10 s'],
    [
      'folkmoot register -service api -id api-2 -port 8081 -tag v2 -meta build=77',
      'a second instance of the same service',
    ],
    [
      'folkmoot register -service batch -ttl 1m',
      'the service reports its own health with "folkmoot report"',
    ],
  ],
  options: [
    new Option('--service <name>', 'name of the service'),
    new Option(
      '--id <id>',
      "id of the instance, unique on this agent; default: the service's name",
    ),
    new Option('--port <number>', 'port of the service; default: none'),
    new Option('--address <address>', "address of the service; default: the agent's address"),
    repeated('--tag <tag>', 'a tag of the service'),
    repeated('--meta <key=value>', 'a metadata entry'),
    new Option('--zone <zone>', "zone of the service; default: the agent's zone"),
    new Option('--weight <number>', 'load-balancing weight; default: 1'),
    new Option('--warning-weight <number>', 'weight while a check warns; default: -weight'),
    repeated('--tagged-address <name=host:port>', 'an additional address, such as wan=…'),
    repeated('--http <url>', 'HTTP check of a URL, or of a path on the service'),
    repeated('--tcp <host:port>', 'TCP check of an address; "self" is the address of the service'),
    repeated(
      '--grpc <host:port>',
      'gRPC health check of an address; "self" is the address of the service',
    ),
    new Option('--ttl <duration>', 'TTL check: "folkmoot report" must run at least this often'),
    new Option('--interval <duration>', 'time between two runs of a check; default: 10s'),
  ],
  isRemote: true,
  run: async (context, { flags }) => {
    const { service } = flags;
    if (service === undefined) return misuse(context, 'register', 'A -service must be given.');
    const body = { service, ...optional(flags), checks: checks(flags) };
    return askOwn(context, ['folkmoot-register', body], (answer) => {
      const { id } = answer as RegisteredResponse; // The cast is safe: the agent sends this type.
      context.out(`${printable(`Registered service '${service}' with the id '${id}'.`)}\n`);
      return 0;
    });
  },
};

function optional(flags: RegisterFlags): object {
  const { id, port, address, tag, meta, zone, weight, warningWeight, taggedAddress } = flags;
  return {
    ...(port !== undefined && { port: wholeNumber('port', port) }),
    ...(id !== undefined && { id }),
    ...(address !== undefined && { address }),
    ...(tag !== undefined && { tags: tag }),
    ...(meta !== undefined && { meta: metaOf(meta) }),
    ...(zone !== undefined && { zone }),
    ...(weight !== undefined && { weight: wholeNumber('weight', weight) }),
    ...(warningWeight !== undefined && {
      warningWeight: wholeNumber('warning-weight', warningWeight),
    }),
    ...(taggedAddress !== undefined && { taggedAddresses: addressesOf(taggedAddress) }),
  };
}

function metaOf(pairs: readonly string[]): Readonly<Record<string, string>> {
  return Object.fromEntries(pairs.map((pair) => split('meta', pair, 'key=value')));
}

function addressesOf(pairs: readonly string[]): Readonly<Record<string, TaggedAddress>> {
  const entries = pairs.map((pair) => {
    const [name, text] = split('tagged-address', pair, 'name=host:port');
    const { host = '', port = 0 } = parseHostPort(text) ?? {};
    if (host === '') throw badValue('tagged-address', pair, 'name=host:port');
    return [name, { address: host, port }] as const;
  });
  return Object.fromEntries(entries);
}

function split(flag: string, pair: string, form: string): readonly [string, string] {
  const equals = pair.indexOf('=');
  if (equals < 1) throw badValue(flag, pair, form);
  return [pair.slice(0, equals), pair.slice(equals + 1)];
}

/** A special value for `-tcp` and `-grpc`. It makes the health check connect to the service's own address. */
const self = 'self';

function checks({ http = [], tcp = [], grpc = [], ttl, interval }: RegisterFlags): object[] {
  const timing = interval === undefined ? {} : { intervalMs: durationMs('interval', interval) };
  const target = (text: string): string | true => (text === self ? true : text);
  const run = [
    ...http.map((url) => ({ http: url, ...timing })),
    ...tcp.map((text) => ({ tcp: target(text), ...timing })),
    ...grpc.map((text) => ({ grpc: target(text), ...timing })),
  ];
  if (interval !== undefined && run.length === 0) {
    throw badFlag('-interval goes with -http, -tcp or -grpc', interval);
  }
  return ttl === undefined ? run : [...run, { ttlMs: durationMs('ttl', ttl) }];
}
