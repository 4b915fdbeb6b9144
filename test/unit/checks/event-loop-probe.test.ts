import { describe, expect, it } from 'vitest';
import { BeatWatch } from '../../../src/checks/main-beat.ts';
import { RegistrarFixture, tcp } from '../../support/fakes/registrar-fixture.ts';

const nsPerMs = 1_000_000n;
const eventLoop = {
  ...tcp,
  name: 'loop',
  intervalMs: 1000,
  timeoutMs: 1000,
  rise: 1,
  fall: 2,
  probe: { kind: 'event-loop', warningMs: 500, criticalMs: 2000 },
} as const;

/** A main thread's memory: when it ran last, and how late it was at worst. */
function memory() {
  const buffer = new SharedArrayBuffer(16);
  const cells = new BigInt64Array(buffer);
  return {
    buffer,
    ranAt: (ms: number) => void Atomics.store(cells, 0, BigInt(ms) * nsPerMs),
    late: (ms: number) => void Atomics.store(cells, 1, BigInt(ms) * nsPerMs),
  };
}

describe('the event loop check', () => {
  it('follows the delay of the main thread, while it is blocked and after', async () => {
    const fixture = new RegistrarFixture();
    const main = memory();
    const watch = { kind: 'watch-main', beat: main.buffer, beatIntervalMs: 100 } as const;
    await fixture.registrar.request(watch);
    await fixture.register([eventLoop]);
    const seen: string[] = [];
    const second = async (ranAtMs: number): Promise<void> => {
      fixture.hrtimeNs += 1000n * nsPerMs;
      main.ranAt(ranAtMs);
      await fixture.clock.advance(1000);
      seen.push(fixture.texts.at(-1)?.split('=')[1] ?? '');
    };
    await second(1000);
    // Blocked from 1,000 on, for four seconds.
    await second(1000);
    await second(1000);
    await second(1000);
    await second(1000);
    // It runs again, and tells how late it was.
    main.late(4200);
    await second(6000);
    await second(7000);
    expect(seen.join(' ')).toBe('passing warning warning warning critical critical passing');
    await fixture.registrar.close();
  });

  it('says how late the main thread was', async () => {
    const fixture = new RegistrarFixture();
    const main = memory();
    await fixture.registrar.request({ kind: 'watch-main', beat: main.buffer, beatIntervalMs: 100 });
    await fixture.register([eventLoop]);
    main.late(700);
    await fixture.clock.advance(1000);
    const reply = await fixture.registrar.request({ kind: 'outputs', id: 'api-1' });
    expect(reply.ok && reply.outputs[0]?.output).toBe('the main thread was late by 700 ms at most');
  });

  it('is critical if the main thread sends no heartbeat', async () => {
    const fixture = new RegistrarFixture();
    await fixture.register([eventLoop]);
    const reply = await fixture.registrar.request({ kind: 'outputs', id: 'api-1' });
    expect(reply.ok && reply.outputs[0]?.output).toBe('the main thread is not watched');
  });
});

describe('several readers of one heartbeat', () => {
  it('each see the longest delay once, but no delay from before they began', () => {
    const main = memory();
    let now = 0n;
    const watch = new BeatWatch(() => now);
    watch.watch(main.buffer, 100);
    const first = watch.reader();
    main.late(900);
    const second = watch.reader();
    expect(second.delayMs()).toBe(0);
    expect(first.delayMs()).toBe(900);
    expect(first.delayMs()).toBe(0);
    main.late(50);
    expect(first.delayMs()).toBe(50);
    main.late(20);
    expect(second.delayMs()).toBe(50);
    now = 350n * nsPerMs;
    expect([first.delayMs(), second.delayMs()]).toEqual([250, 250]);
    first.close();
    second.close();
  });
});
