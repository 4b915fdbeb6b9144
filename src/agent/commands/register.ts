/** `folkmoot register`: registers a service with the agent. */

import { Option } from 'commander';

import type { TaggedAddress } from '../../model/service.ts';
import { parseHostPort } from '../../model/host-port.ts';
import type { RegisteredAnswer } from '../../ports/rpc/extensions/registry-commands.ts';
import { badFlag, repeated } from './flags.ts';
import { askOwn, durationMs, wholeNumber } from './own.ts';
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
  summary: 'Have the agent offer a service, until it is deregistered.',
  usage: '[flags]',
  failure: 'the service is refused, or its id is taken',
  details:
    'An agent with -data-dir or -snapshot offers it again after a restart. ' +
    'Scripts as checks are declared in the configuration of the agent only: who reaches its RPC port is ' +
    'not to run commands.',
  examples: [
    [
      'folkmoot register -service api -port 8080 -http /health',
      'with a check that asks it every 10 s',
    ],
    ['folkmoot register -service api -id api-2 -port 8081 -tag v2 -meta build=77', 'a second one'],
    [
      'folkmoot register -service batch -ttl 1m',
      'the service reports its own health: folkmoot report',
    ],
  ],
  options: [
    new Option('--service <name>', 'its name'),
    new Option('--id <id>', "unique at this agent; default: the service's name"),
    new Option('--port <number>', 'where it listens; default: it has no port'),
    new Option('--address <address>', "where it is reached; default: the agent's own address"),
    repeated('--tag <tag>', 'a tag of it'),
    repeated('--meta <key=value>', 'a text of its metadata, as key=value'),
    new Option('--zone <zone>', "where it is; default: the agent's own zone"),
    new Option('--weight <number>', 'its share of the work; default: 1'),
    new Option('--warning-weight <number>', 'its share while a check warns; default: -weight'),
    repeated('--tagged-address <name=host:port>', 'a further address of it, such as wan=…'),
    repeated('--http <url>', 'check: this URL, or this path of the service, answers with 2xx'),
    repeated(
      '--tcp <host:port>',
      'check: this address accepts connections; self: that of the service',
    ),
    repeated(
      '--grpc <host:port>',
      "check: this address says SERVING in gRPC's health protocol; self: that of the service",
    ),
    new Option('--ttl <duration>', 'check: folkmoot report has to come at least this often'),
    new Option('--interval <duration>', 'between two runs of a check; default: 10s'),
  ],
  isRemote: true,
  run: async (context, { flags }) => {
    const { service } = flags;
    if (service === undefined) return misuse(context, 'register', 'A -service must be given.');
    const body = { service, ...optional(flags), checks: checks(flags) };
    return askOwn(context, ['folkmoot-register', body], (answer) => {
      const { id } = answer as RegisteredAnswer; // Agents of this package send this type.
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

function badValue(flag: string, value: string, form: string): Error {
  return badFlag(`invalid value "${value}" for flag -${flag}: give ${form}`, value);
}

/** The target of a check that tests the service itself. */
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
