/** The headings under which `folkmoot --help` lists the subcommands. */

const groups: Readonly<Record<string, readonly string[]>> = {
  'Run a node:': ['agent', 'validate', 'start', 'ready'],
  'Manage the cluster:': ['members', 'join', 'leave', 'force-leave', 'tags', 'keys', 'keygen'],
  'Send messages:': ['event', 'query'],
  'Diagnose problems:': ['monitor', 'info', 'rtt', 'reachability', 'top', 'why', 'doctor'],
  'Find and inspect services:': ['services', 'instances', 'resolve', 'watch', 'partitions'],
  'Offer services:': ['register', 'deregister', 'report', 'maint'],
  'Move between registries:': ['compare', 'mirror'],
  'Other:': ['version', 'completion'],
};

/** A subcommand that has no group gets commander's default heading, which a test refuses. */
export function helpGroupOf(subcommand: string): string {
  return Object.entries(groups).find(([, names]) => names.includes(subcommand))?.[0] ?? '';
}
