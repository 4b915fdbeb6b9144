/** `folkmoot resolve`: lists the addresses of a service. */

import { Option } from 'commander';

import type { ServiceInstance } from '../../registry/api.ts';
import { strategies } from '../../model/services/strategies.ts';
import { endpointOf } from '../../model/addresses/endpoint.ts';
import { nameKey } from '../../model/services/service.ts';
import { requireFormat, formatOption } from './flags.ts';
import { askOwn, json, selectionBody, selectionOptions } from './own.ts';
import type { SelectionFlags } from './own.ts';
import { fail, misuse } from './subcommand.ts';
import type { SubcommandSpec } from './subcommand.ts';
import { serviceNames, unknownText } from './unknown-service.ts';

interface ResolveFlags extends SelectionFlags {
  readonly format: string;
  readonly near?: string;
  readonly key?: string;
  readonly strategy?: string;
}

/** The value of `-near` that means the agent itself, as in Consul. */
const nearAgent = '_agent';

export const resolveSubcommand: SubcommandSpec<ResolveFlags> = {
  name: 'resolve',
  summary: 'Print the addresses of a service, one per line, in the order in which to try them.',
  usage: '[flags] <service>',
  failure: 'no instance matches',
  details:
    'Lists only healthy instances, unless -all is given. An instance without a port is printed without one.',
  examples: [
    ['folkmoot resolve api', 'the healthy instances, in random order'],
    ['folkmoot resolve -near _agent -tag v2 api | head -1', 'the nearest instance with the tag v2'],
    [
      'folkmoot resolve -strategy rendezvous -key cart-17 api',
      'the same order for this key on every node',
    ],
    ['folkmoot resolve -all -format=json api', 'all instances, including unhealthy ones'],
  ],
  options: [
    ...selectionOptions(),
    new Option('--near <member>', 'sort by distance from this member; _agent is the agent itself'),
    new Option(
      '--strategy <name>',
      `${strategies.slice(0, -1).join(', ')} or ${strategies.at(-1)}; default: random, unless -near or -key is given`,
    ),
    new Option('--key <text>', 'the key to map to an instance, for rendezvous'),
    formatOption(),
  ],
  isRemote: true,
  run: async (context, { positionals, flags }) => {
    const [service, ...more] = positionals;
    if (service === undefined) return misuse(context, 'resolve', 'A service must be named.');
    if (more.length > 0) return misuse(context, 'resolve', 'One service at a time.');
    const format = requireFormat(flags.format);
    const { near, key, strategy } = flags;
    const body = {
      service,
      ...selectionBody(flags),
      ...(near !== undefined && { near: near === nearAgent ? true : near }),
      ...(key !== undefined && { key }),
      ...(strategy !== undefined && { strategy }),
    };
    return askOwn(context, ['folkmoot-resolve', body], async (answer, client) => {
      const instances = answer as readonly ServiceInstance[]; // The cast is safe: the agent sends this type.
      if (format === 'json') context.out(json(instances));
      else for (const instance of instances) context.out(`${endpointOf(instance)}\n`);
      if (instances.length > 0) return 0;
      // The look-up has its answer, so an agent that has gone since then changes only the wording.
      const names = await serviceNames(client).catch(() => [service]);
      if (!names.some((name) => nameKey(name) === nameKey(service))) {
        return fail(context, unknownText(service, names));
      }
      const which = flags.all ? 'matches' : 'can be used now (-all shows the others)';
      return fail(context, `No instance of '${service}' ${which}.`);
    });
  },
};
