/** All subcommands except `agent`, `start` and `completion`, in their order within each group of the help. */

import type { Subcommand } from './subcommand.ts';
import { versionSubcommand } from './version.ts';

const loaders = new Map<string, () => Promise<Subcommand>>([
  ['members', async () => (await import('./members.ts')).membersSubcommand],
  ['join', async () => (await import('./join.ts')).joinSubcommand],
  ['leave', async () => (await import('./leave.ts')).leaveSubcommand],
  ['force-leave', async () => (await import('./force-leave.ts')).forceLeaveSubcommand],
  ['event', async () => (await import('./event.ts')).eventSubcommand],
  ['query', async () => (await import('./query.ts')).querySubcommand],
  ['monitor', async () => (await import('./monitor.ts')).monitorSubcommand],
  ['tags', async () => (await import('./tags.ts')).tagsSubcommand],
  ['keys', async () => (await import('./keys.ts')).keysSubcommand],
  ['keygen', async () => (await import('./keygen.ts')).keygenSubcommand],
  ['info', async () => (await import('./info.ts')).infoSubcommand],
  ['ready', async () => (await import('./ready.ts')).readySubcommand],
  ['rtt', async () => (await import('./rtt.ts')).rttSubcommand],
  ['reachability', async () => (await import('./reachability.ts')).reachabilitySubcommand],
  ['services', async () => (await import('./services.ts')).servicesSubcommand],
  ['instances', async () => (await import('./instances.ts')).instancesSubcommand],
  ['resolve', async () => (await import('./resolve.ts')).resolveSubcommand],
  ['watch', async () => (await import('./watch.ts')).watchSubcommand],
  ['partitions', async () => (await import('./partitions.ts')).partitionsSubcommand],
  ['register', async () => (await import('./register.ts')).registerSubcommand],
  ['deregister', async () => (await import('./deregister.ts')).deregisterSubcommand],
  ['report', async () => (await import('./report.ts')).reportSubcommand],
  ['maint', async () => (await import('./maint.ts')).maintSubcommand],
  ['compare', async () => (await import('./compare.ts')).compareSubcommand],
  ['mirror', async () => (await import('./mirror.ts')).mirrorSubcommand],
  ['top', async () => (await import('./top.ts')).topSubcommand],
  ['why', async () => (await import('./why.ts')).whySubcommand],
  ['doctor', async () => (await import('./doctor.ts')).doctorSubcommand],
  ['version', async () => versionSubcommand],
]);

export async function loadSubcommand(name: string): Promise<Subcommand | undefined> {
  return loaders.get(name)?.();
}

export function loadSubcommands(): Promise<readonly Subcommand[]> {
  return Promise.all([...loaders.values()].map((load) => load()));
}
