import { describe, expect, it } from 'vitest';
import { good, RegistrarFixture, tcp } from '../../support/fakes/registrar-fixture.ts';

const fn = { ...tcp, name: 'fn', fall: 1, rise: 1, probe: { kind: 'function' } } as const;

describe('a function check', () => {
  it('runs on the main thread, and gives the function’s result', async () => {
    const fixture = new RegistrarFixture();
    await fixture.register([fn]);
    expect(fixture.asked).toEqual([{ run: 1, id: 'api-1', check: 'fn', timeoutMs: 5000 }]);
    fixture.registrar.ran({ run: 1, ...good });
    await fixture.clock.advance(0);
    expect(fixture.texts.at(-1)).toBe('api-1: serving fn=passing');
    await fixture.clock.advance(10_000);
    expect(fixture.asked.length).toBe(2);
  });

  it('is critical if there is no answer by its timeout, and a late one changes nothing', async () => {
    const fixture = new RegistrarFixture();
    await fixture.register([fn], {}, [{ name: 'fn', status: 'passing' }]);
    await fixture.clock.advance(5000);
    expect(fixture.texts.at(-1)).toBe('api-1: serving fn=critical');
    fixture.registrar.ran({ run: 1, ...good });
    await fixture.clock.advance(4999);
    expect(fixture.texts.at(-1)).toBe('api-1: serving fn=critical');
  });

  it('asks a blocked main thread once, stays critical, and asks again after the answer', async () => {
    const fixture = new RegistrarFixture();
    await fixture.register([fn], {}, [{ name: 'fn', status: 'passing' }]);
    await fixture.clock.advance(120_000);
    expect(fixture.asked.length).toBe(1);
    expect(fixture.texts.at(-1)).toBe('api-1: serving fn=critical');
    // The run that waits for this answer asks now.
    fixture.registrar.ran({ run: 1, ...good });
    await fixture.clock.advance(0);
    expect(fixture.asked.length).toBe(2);
    fixture.registrar.ran({ run: 2, ...good });
    await fixture.clock.advance(0);
    expect(fixture.texts.at(-1)).toBe('api-1: serving fn=passing');
  });

  it('does not block other checks, however many hang', async () => {
    const fixture = new RegistrarFixture();
    await fixture.register(
      Array.from({ length: 64 }, (_, index) => ({ ...fn, name: `fn-${index}` })),
    );
    await fixture.register([tcp], { id: 'api-2' });
    expect(fixture.asked.length).toBe(32);
    expect(fixture.texts.at(-1)).toBe('api-2: serving tcp=passing');
  });

  it('ignores results that nobody asked for', async () => {
    const fixture = new RegistrarFixture();
    fixture.registrar.ran({ run: 77, ...good });
    await fixture.register([fn]);
    fixture.registrar.ran({ run: 1, ...good });
    fixture.registrar.ran({ run: 1, status: 'critical', output: 'twice' });
    await fixture.clock.advance(0);
    expect(fixture.texts.at(-1)).toBe('api-1: serving fn=passing');
  });
});
