import { describe, expect, it } from 'vitest';
import { good, Stage, tcp } from '../../support/fakes/registrar-fixture.ts';

const fn = { ...tcp, name: 'fn', fall: 1, rise: 1, probe: { kind: 'function' } } as const;

describe('a function check', () => {
  it('runs on the main thread, and gives the function’s result', async () => {
    const stage = new Stage();
    await stage.register([fn]);
    expect(stage.asked).toEqual([{ run: 1, id: 'api-1', check: 'fn', timeoutMs: 5000 }]);
    stage.registrar.ran({ run: 1, ...good });
    await stage.clock.advance(0);
    expect(stage.texts.at(-1)).toBe('api-1: serving fn=passing');
    await stage.clock.advance(10_000);
    expect(stage.asked.length).toBe(2);
  });

  it('is critical if there is no answer by its timeout, and a late one changes nothing', async () => {
    const stage = new Stage();
    await stage.register([fn], {}, [{ name: 'fn', status: 'passing' }]);
    await stage.clock.advance(5000);
    expect(stage.texts.at(-1)).toBe('api-1: serving fn=critical');
    stage.registrar.ran({ run: 1, ...good });
    await stage.clock.advance(4999);
    expect(stage.texts.at(-1)).toBe('api-1: serving fn=critical');
  });

  it('asks a blocked main thread once, stays critical, and asks again after the answer', async () => {
    const stage = new Stage();
    await stage.register([fn], {}, [{ name: 'fn', status: 'passing' }]);
    await stage.clock.advance(120_000);
    expect(stage.asked.length).toBe(1);
    expect(stage.texts.at(-1)).toBe('api-1: serving fn=critical');
    // The run that waits for this answer asks now.
    stage.registrar.ran({ run: 1, ...good });
    await stage.clock.advance(0);
    expect(stage.asked.length).toBe(2);
    stage.registrar.ran({ run: 2, ...good });
    await stage.clock.advance(0);
    expect(stage.texts.at(-1)).toBe('api-1: serving fn=passing');
  });

  it('does not block other checks, however many hang', async () => {
    const stage = new Stage();
    await stage.register(
      Array.from({ length: 64 }, (_, index) => ({ ...fn, name: `fn-${index}` })),
    );
    await stage.register([tcp], { id: 'api-2' });
    expect(stage.asked.length).toBe(32);
    expect(stage.texts.at(-1)).toBe('api-2: serving tcp=passing');
  });

  it('ignores results that nobody asked for', async () => {
    const stage = new Stage();
    stage.registrar.ran({ run: 77, ...good });
    await stage.register([fn]);
    stage.registrar.ran({ run: 1, ...good });
    stage.registrar.ran({ run: 1, status: 'critical', output: 'twice' });
    await stage.clock.advance(0);
    expect(stage.texts.at(-1)).toBe('api-1: serving fn=passing');
  });
});
