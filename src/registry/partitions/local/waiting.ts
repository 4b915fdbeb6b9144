/** Says why partitions wait, and how to end that, because only an operator may be able to. */

import { isUpgrading } from './note-upgrade.ts';
import type { OwnContext } from './own-context.ts';
import { mixRemedy } from './replication.ts';
import { cannotJoin, dataOf, isAlive, nodesOf } from '../claims/peers.ts';
import type { Peer } from '../claims/peers.ts';

/** Servers that start together find each other sooner than this. */
const warnAfterMs = 15_000;

/** Neither a disk nor a give-up ends this wait. */
const mixText = `the servers differ: ${mixRemedy}`;

/** Why these instances found no cluster, and what helps. Empty if that is not known, or they all could share one that exists. */
export function bootstrapText(peers: readonly Peer[], copies: number): string {
  const claims = peers.map(({ claim }) => claim);
  const designs = new Set(peers.filter(isAlive).map(({ claim }) => claim.disk !== undefined));
  if (designs.size > 1) return mixText;
  if (claims.some(({ cluster }) => cluster)) return '';
  const unable = peers.filter(cannotJoin).map(({ node }) => node);
  if (unable.length > 0) return `${unable.join(' and ')} cannot save a note: repair such disks`;
  const disks = claims.filter(({ disk }) => disk);
  if (peers.some(isUpgrading))
    return 'an upgrade needs a copy of each partition: start the missing disks';
  const nodes = nodesOf(peers).length;
  const areUnused = claims.every((claim) => claim.age === 'unknown' && dataOf(claim).length === 0);
  const areRestored = disks.length > 0 && claims.some(({ stored }) => stored.size);
  if (nodes >= copies || !(areUnused || areRestored)) return '';
  return `a new cluster needs ${copies} servers, and has ${nodes}: start more`;
}

/** `awaited` are the nodes for which a partition is known to wait. */
export function waitText(service: string, awaited: readonly string[], bootstrap: string): string {
  const command = `folkmoot partitions -give-up=${service}`;
  if (bootstrap === mixText) return mixText;
  if (bootstrap !== '' && awaited.length === 0)
    return `${bootstrap}, or run ${command} to begin without them`;
  const disks =
    awaited.length > 0 ? `the disk of ${awaited.join(' or ')}` : 'a disk with a current copy';
  return `bring back ${disks}, or accept the loss with ${command}`;
}

export class WaitWarning {
  readonly #options: OwnContext;
  #partitions: readonly number[] = [];
  #isWaiting = false;
  #isDue = false;
  #cancel: (() => void) | undefined;

  constructor(options: OwnContext) {
    this.#options = options;
  }

  /** Warns once for each time that partitions wait. A source that keeps crashing interrupts a wait, but does not end it. */
  update(partitions: readonly number[], wanted: ReadonlySet<number>): void {
    this.#isWaiting = partitions.length > 0;
    if (this.#isWaiting) {
      this.#partitions = partitions;
      this.#cancel ??= this.#options.clock.after(warnAfterMs, () => {
        this.#isDue = true;
        this.#warnIfDue();
      });
      this.#warnIfDue();
    } else if (!this.#partitions.some((partition) => wanted.has(partition))) {
      this.#cancel?.();
      this.#cancel = undefined;
      this.#isDue = false;
    }
  }

  #warnIfDue(): void {
    if (!this.#isDue || !this.#isWaiting) return;
    this.#isDue = false;
    const { service, view, log } = this.#options;
    const [partitions, { holders, assignment }] = [this.#partitions, view];
    const peers = [...holders.peers.values()];
    // An owner without a copy remembers no disks, but those with a copy publish whom they miss.
    const awaited = peers
      .flatMap(({ claim }) => [...claim.awaited])
      .filter(([, waiting]) => partitions.some((partition) => waiting.has(partition)))
      .map(([node]) => node);
    const nodes = [...new Set([...awaited.sort(), ...view.lost.lastSeenOf(partitions).keys()])];
    const text = waitText(service, nodes, bootstrapText(peers, assignment.copies));
    log.warn({ service, partitions, nodes }, `partitions wait for their data: ${text}`);
  }
}
