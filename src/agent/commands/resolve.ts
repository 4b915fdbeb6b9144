/** `folkmoot resolve`: lists the addresses of a service. */

import { Option } from 'commander';

import type { ServiceInstance } from '../../registry/api.ts';
import { endpointOf } from '../../model/endpoint.ts';
import { formatOption } from './flags.ts';
import { askOwn, demandFormat, json, selectionBody, selectionOptions } from './own.ts';
import type { SelectionFlags } from './own.ts';
import { fail, misuse } from './subcommand.ts';
import type { SubcommandSpec } from './subcommand.ts';

interface ResolveFlags extends SelectionFlags {
  readonly format: string;
  readonly near?: string;
  readonly key?: string;
  readonly strategy?: string;
}

/** Stands for the agent itself as the point to measure distances from, as in Consul. */
const nearAgent = '_agent';

export const resolveSubcommand: SubcommandSpec<ResolveFlags> = {
  name: 'resolve',
  summary:
    'Print where a service is: an address and port a line, in the order in which to try them.',
  usage: '[flags] <service>',
  failure: 'there is none',
  details:
    'Only healthy instances, unless -all is given. One without a port shows its address alone.',
  examples: [
    ['folkmoot resolve api', 'those that can be used, shuffled'],
    ['folkmoot resolve -near _agent -tag v2 api | head -1', 'the nearest of version 2'],
    [
      'folkmoot resolve -strategy rendezvous -key cart-17 api',
      'in the order that this key has everywhere',
    ],
    ['folkmoot resolve -all -format=json api', 'all instances, also those that are down'],
  ],
  options: [
    ...selectionOptions(),
    new Option('--near <member>', 'the nearest to this member first; _agent: to the agent'),
    new Option(
      '--strategy <name>',
      'random, round-robin, weighted, least-rtt, rendezvous or zone-first; default: random, or by -near or -key',
    ),
    new Option('--key <text>', 'the key to map to an instance, for rendezvous'),
    formatOption(),
  ],
  isRemote: true,
  run: async (context, { positionals, flags }) => {
    const [service, ...more] = positionals;
    if (service === undefined) return misuse(context, 'resolve', 'A service must be named.');
    if (more.length > 0) return misuse(context, 'resolve', 'One service at a time.');
    const format = demandFormat(flags.format);
    const { near, key, strategy } = flags;
    const body = {
      service,
      ...selectionBody(flags),
      ...(near !== undefined && { near: near === nearAgent ? true : near }),
      ...(key !== undefined && { key }),
      ...(strategy !== undefined && { strategy }),
    };
    return askOwn(context, ['folkmoot-resolve', body], (answer) => {
      const instances = answer as readonly ServiceInstance[]; // Agents of this package send this type.
      if (format === 'json') context.out(json(instances));
      else for (const instance of instances) context.out(`${endpointOf(instance)}\n`);
      if (instances.length > 0) return 0;
      const which = flags.all ? 'is known' : 'can be used now (-all shows the others)';
      return fail(context, `No instance of '${service}' ${which}.`);
    });
  },
};
