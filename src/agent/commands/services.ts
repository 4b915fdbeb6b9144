/** `folkmoot services`: lists the services of the cluster. */

import type { ServiceSummary } from '../../registry/api.ts';
import { columns } from './columns.ts';
import type { CommandContext } from './command-context.ts';
import { requireFormat, formatOption } from './flags.ts';
import { byBytes } from './go-json.ts';
import { askOwn, json } from './own.ts';
import { printable } from './printable.ts';
import type { SubcommandSpec } from './subcommand.ts';

export const servicesSubcommand: SubcommandSpec<{ readonly format: string }> = {
  name: 'services',
  summary: 'List the services of the cluster.',
  usage: '[flags]',
  details: 'Each line shows a service name, the number of healthy/all instances, and their tags.',
  ignoredHint: (service) => `For the instances of a service, run: folkmoot instances ${service}`,
  examples: [
    ['folkmoot services', 'all services'],
    [
      "folkmoot services -format=json | jq -r '.[] | select(.healthy == 0).service'",
      'the services without a healthy instance',
    ],
  ],
  options: [formatOption()],
  isRemote: true,
  run: async (context, { flags }) => {
    const format = requireFormat(flags.format);
    return askOwn(context, ['folkmoot-services', null], (answer) => {
      const unordered = answer as readonly ServiceSummary[]; // The cast is safe: the agent sends this type.
      const services = unordered.toSorted((a, b) => byBytes(a.service, b.service));
      if (format === 'json') context.out(json(services));
      else if (services.length > 0) context.out(`${servicesText(context, services)}\n`);
      return 0;
    });
  },
};

function servicesText({ terminal }: CommandContext, services: readonly ServiceSummary[]): string {
  const rows = services.map(({ service, healthy, instances, tags }) => [
    printable(service),
    `${healthy}/${instances}`,
    printable(tags.join(',')),
  ]);
  return columns(terminal === undefined ? rows : [['Service', 'Healthy', 'Tags'], ...rows]);
}
