/** Plays one server with one partition, among other instances that a test describes. */

import type { ServiceInstance } from '../../../../src/registry/api.ts';
import type { OwnOptions } from '../../../../src/registry/partitions/api.ts';
import { instancesOf, Server, Time } from '../../../support/partitions/partitions-fixture.ts';

type Call = 'acquire' | 'sync' | 'release';
/** A slow call takes 5 s. A call that hangs ends when it is aborted, and a deaf one only after 100 s. */
type Manner = 'works' | 'fails' | 'slow' | 'hangs' | 'deaf';

/** Changes the scenario, and then lets `ms` pass, by default 3 s. */
export interface Step extends Partial<Record<Call, Manner>> {
  /** The other instances, as for `instancesOf`. */
  readonly see?: string;
  readonly self?: Partial<ServiceInstance>;
  readonly isFrozen?: boolean;
  readonly act?: (server: Server) => unknown;
  readonly stop?: true;
  readonly ms?: number;
  /** In the first step only. By default, there are two copies, and the disk has the partition. */
  readonly copies?: number;
  /** The other instances at the time of `own`. */
  readonly before?: string;
  readonly count?: number;
  readonly own?: { [Key in keyof OwnOptions]?: OwnOptions[Key] | undefined };
}

const lists = ['held', 'surplus', 'stored', 'wanted', 'declined', 'unsynced', 'failing'] as const;
const durations = { slow: 5_000, hangs: Infinity, deaf: 100_000 };
const namesOf = (all: readonly ServiceInstance[]) =>
  all
    .map(({ node }) => node)
    .sort()
    .join('');

/**
 * `outcome` is the final state, the published lists in brackets, and what has happened in the last step, without
 * repeats: `dormant (stored): sync ab`.
 */
export async function play(
  steps: readonly Step[],
): Promise<{ outcome: string; server: Server; time: Time }> {
  const { count = 1, copies = 2, own, before = '' } = steps[0] ?? {};
  const time = new Time();
  const server = new Server(time, 'me', { count, copies });
  const events = new Set<string>();
  const manners: Step = {};
  const call = async (name: Call, detail: string, signal: AbortSignal): Promise<void> => {
    const manner = manners[name] ?? 'works';
    events.add(`${name} ${detail}`.trim());
    if (manner === 'fails') throw new Error('EIO: a secret');
    if (manner !== 'works')
      await time.pause(durations[manner], manner === 'deaf' ? undefined : signal);
  };
  server.see(instancesOf(before, copies));
  await server.partitions.own({
    id: 'log',
    stored: [0],
    note: undefined,
    saveNote() {},
    // A disk with files and no note has no default.
    ...(own?.stored === undefined && { startEmpty: 'never' }),
    acquire: (_, { from, origin, signal }) =>
      call('acquire', origin === 'holders' ? namesOf(from) : origin, signal),
    sync: (_, { to, signal }) => call('sync', namesOf(to), signal),
    release: (_, { signal }) => call('release', '', signal),
    ...(own as object),
  });
  const stop = async (): Promise<void> => {
    const { isLate, error } = await server.stop();
    events.add(`${error ? 'abandons' : 'stops'}${isLate ? ' late' : ''}`);
  };
  for (const step of steps) {
    events.clear();
    Object.assign(manners, step);
    if (step.isFrozen !== undefined) server.freeze(step.isFrozen);
    if (step.see !== undefined) server.see(instancesOf(step.see, copies));
    if (step.self) server.change(step.self);
    step.act?.(server);
    if (step.stop) void stop();
    await time.run(step.ms ?? (step.stop ? 21_000 : 3_000));
  }
  const { claim, partitions } = server;
  const listed = lists.filter((list) => [...(claim?.[list] ?? [])].length > 0);
  const published = [...listed, claim?.failure].join(' ').trim();
  return {
    server,
    time,
    outcome: `${partitions.stateOf(0)} (${published}): ${[...events].join(', ')}`.trim(),
  };
}
