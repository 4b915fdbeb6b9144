/** One real process among members that are there by name only, and what happens to those members. */

import { fileURLToPath } from 'node:url';
import { capabilityKey, capabilityOf } from '../../src/catalogue/capability.ts';
import type { OwnerDelta } from '../../src/model/messages/catalogue-message.ts';
import { codec } from '../../src/wire/codec.ts';
import { encodeServiceRecord } from '../../src/wire/service-record.ts';
import { OrderedChild } from '../../test/support/processes/ordered-child.ts';
import { recordOf } from '../../test/support/fakes/service-record.ts';
import { until } from '../harness/pause.ts';
import { crowdName, sendOnStream, startCrowd } from '../rpc/crowd.ts';
import type { Crowd } from '../rpc/crowd.ts';

const program = fileURLToPath(new URL('swarm-process.mjs', import.meta.url));
const epoch = 1_700_000_000_000;
/** Besides `web`, which every member offers. */
const serviceNames = 40;
const ownersPerStream = 500;

export class Swarm implements AsyncDisposable {
  readonly #child = new OrderedChild({ args: [program] });
  readonly #crowd: Crowd;
  readonly #others: number;
  #address = '';
  #servicesEach = 0;

  static async start(others: number): Promise<Swarm> {
    const swarm = new Swarm(
      await startCrowd(others, { [capabilityKey]: capabilityOf(epoch) }),
      others,
    );
    swarm.#address = await swarm.ask<string>('address');
    return swarm;
  }

  private constructor(crowd: Crowd, others: number) {
    this.#crowd = crowd;
    this.#others = others;
  }

  get pid(): number {
    return this.#child.process.pid ?? 0;
  }

  /** Sends one of the requests of `swarm-process.mjs`. */
  ask<T = number>(request: string): Promise<T> {
    return this.#child.order(request);
  }

  async join(): Promise<void> {
    await this.#crowd.join(this.#address);
    await this.#counted('member-join', this.#others);
  }

  async changeTags(): Promise<void> {
    await this.#crowd.changeTags(this.#address);
    await this.#counted('member-update', this.#others);
  }

  /** Has each member offer further services, up to `each`. */
  async offer(each: number): Promise<void> {
    const all = Array.from({ length: this.#others }, (_, index) =>
      deltaOf(index, this.#servicesEach, each),
    );
    this.#servicesEach = each;
    while (all.length > 0) {
      const payload = codec.encodeSerf({
        kind: 'catalogue-deltas',
        deltas: all.splice(0, ownersPerStream),
      });
      await sendOnStream(this.#address, { kind: 'user', payload });
    }
    await this.#counted('instances', this.#others * each);
  }

  async fail(count: number): Promise<void> {
    this.#crowd.fail(this.#address, count);
    await this.#counted('member-failed', count);
  }

  /** Fails members up to `count`, which must be enough for a freeze, and waits until that has ended. */
  async freeze(count: number): Promise<void> {
    await this.fail(count);
    await this.#counted('thaw', 1);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#child.kill();
    await this.#crowd[Symbol.asyncDispose]();
  }

  async #counted(what: string, wanted: number): Promise<void> {
    const isReached = async (): Promise<boolean> =>
      ((await this.ask<Record<string, number>>('counts'))[what] ?? 0) >= wanted;
    if (!(await until(isReached, 60_000, 20))) throw new Error(`fewer than ${wanted} of ${what}`);
  }
}

export function deltaOf(member: number, from: number, to: number): OwnerDelta {
  const entries = Array.from({ length: to - from }, (_, index) => {
    const version = from + index + 1;
    const id = version === 1 ? 'web' : `service-${(member + version) % serviceNames}`;
    const checks = [{ name: 'http', status: 'passing' }] as const;
    const record = recordOf(id, {
      tags: ['v2'],
      meta: new Map([['shard', `${member}`]]),
      zone: 'eu-1',
      checks,
    });
    return { id, version, time: 1, body: encodeServiceRecord(record) };
  });
  return { owner: crowdName(member), epoch, from, to, entries };
}
