import { describe, expect, it } from 'vitest';
import type { RegistrarReply } from '../../../src/checks/registrar-protocol.ts';
import { decodeCheckOutputs } from '../../../src/wire/check-outputs.ts';
import { settled } from '../../support/fakes/manual-clock.ts';
import {
  bad,
  good,
  hanging,
  put,
  refused,
  registration,
  RegistrarFixture,
  tcp,
} from '../../support/fakes/registrar-fixture.ts';

const ttl = {
  ...tcp,
  name: 'ttl',
  rise: 1,
  fall: 1,
  probe: { kind: 'ttl', ttlMs: 30_000 },
} as const;

function codeOf(reply: RegistrarReply): string {
  return reply.ok ? 'ok' : reply.error.code;
}

describe('a registration', () => {
  it('is announced with the initial statuses, and again when a verdict changes, not at each result', async () => {
    const fixture = new RegistrarFixture();
    await fixture.register();
    await fixture.clock.advance(100_000);
    expect(fixture.texts).toEqual(['api-1: serving tcp=critical', 'api-1: serving tcp=passing']);
    fixture.does = () => Promise.resolve(bad);
    await fixture.clock.advance(100_000);
    expect(fixture.texts.slice(2)).toEqual(['api-1: serving tcp=critical']);
  });

  it('begins its checks only when the engine has taken it', async () => {
    const fixture = new RegistrarFixture();
    let take = (): void => undefined;
    fixture.answers = () => new Promise((resolve) => (take = () => resolve(put)));
    const registering = fixture.register();
    await settled();
    expect(fixture.signals).toEqual([]);
    take();
    expect(await registering).toBe('ok');
    expect(fixture.signals.length).toBe(1);
  });

  it('has no effect if the engine refuses it', async () => {
    const fixture = new RegistrarFixture();
    fixture.answers = () => Promise.resolve(refused);
    expect(await fixture.register()).toBe('ERR_SERVICE_LIMIT');
    await fixture.clock.advance(60_000);
    expect(fixture.signals).toEqual([]);
    expect(fixture.registrar.outputs('api-1')).toBeNull();
    expect(fixture.clock.armed).toBe(0);
  });

  it('that cannot be encoded is refused with a message', async () => {
    const fixture = new RegistrarFixture();
    expect(await fixture.register([tcp], { service: 'two\nlines' })).toBe('ERR_OPTION');
    expect(fixture.puts).toEqual([]);
  });

  it('without checks is announced and does nothing', async () => {
    const fixture = new RegistrarFixture();
    await fixture.register([]);
    expect(fixture.texts).toEqual(['api-1: serving']);
    expect(fixture.clock.armed).toBe(0);
  });

  it('resumes with its last check results after a thread crash', async () => {
    const fixture = new RegistrarFixture();
    fixture.does = () => Promise.resolve(bad);
    await fixture.register([tcp], {}, [{ name: 'tcp', status: 'passing' }]);
    expect(fixture.texts).toEqual(['api-1: serving tcp=passing']);
    await fixture.clock.advance(19_000);
    expect(fixture.puts.length).toBe(1);
    await fixture.clock.advance(1000);
    expect(fixture.texts.slice(1)).toEqual(['api-1: serving tcp=critical']);
  });
});

describe('an update', () => {
  it('keeps the state of unchanged checks, and starts changed checks from their last status', async () => {
    const fixture = new RegistrarFixture();
    const other = { ...tcp, name: 'other' };
    await fixture.register([tcp, other]);
    await fixture.clock.advance(5000);
    await fixture.register(
      [
        { ...tcp, probe: { ...tcp.probe } },
        { ...other, fall: 5 },
      ],
      { port: 81 },
    );
    expect(fixture.texts.slice(-2)).toEqual([
      'api-1: serving tcp=passing other=passing',
      'api-1: serving tcp=passing other=passing',
    ]);
    // The one that went on runs when it would have, the other began at 5 s.
    const before = fixture.signals.length;
    await fixture.clock.advance(5000);
    expect(fixture.signals.length).toBe(before + 1);
    await fixture.clock.advance(5000);
    expect(fixture.signals.length).toBe(before + 2);
  });

  it('that the engine refuses leaves everything as it was', async () => {
    const fixture = new RegistrarFixture();
    await fixture.register();
    fixture.answers = () => Promise.resolve(refused);
    expect(await fixture.register([tcp, { ...tcp, name: 'more' }])).toBe('ERR_SERVICE_LIMIT');
    fixture.answers = () => Promise.resolve(put);
    // What the engine is told of then is the old one.
    expect(fixture.texts.at(-1)).toBe('api-1: serving tcp=passing');
    fixture.does = () => Promise.resolve(bad);
    await fixture.clock.advance(60_000);
    expect(fixture.texts.at(-1)).toBe('api-1: serving tcp=critical');
    expect(fixture.notes.map(({ text }) => text)).toEqual([
      'a health check is passing',
      'a verdict could not be announced',
      'a health check is critical',
    ]);
  });

  it('of the mode that the engine refuses is not published with the next verdict', async () => {
    const fixture = new RegistrarFixture();
    await fixture.register();
    fixture.answers = () => Promise.resolve(refused);
    const draining = { kind: 'set-mode', mode: 'draining', awaitSpread: false } as const;
    expect(await fixture.registrar.request({ ...draining, id: 'api-1' })).toEqual(refused);
    fixture.answers = () => Promise.resolve(put);
    fixture.does = () => Promise.resolve(bad);
    await fixture.clock.advance(60_000);
    expect(fixture.texts.at(-1)).toBe('api-1: serving tcp=critical');
  });

  it('aborts the run of a check that was removed', async () => {
    const fixture = new RegistrarFixture();
    fixture.does = hanging(fixture.clock);
    await fixture.register();
    await fixture.register([]);
    expect(fixture.signals.map(({ aborted }) => aborted)).toEqual([true]);
  });
});

describe('requests for one instance', () => {
  it.each([put, refused])(
    'act at once, and the answer to an earlier one undoes nothing (ok: $ok)',
    async (answer) => {
      const fixture = new RegistrarFixture();
      await fixture.register([{ ...tcp, name: 'old' }]);
      const late = Promise.withResolvers<typeof put>();
      fixture.answers = () => late.promise;
      const registering = fixture.register();
      fixture.answers = () => Promise.resolve(put);
      await fixture.registrar.request({ kind: 'deregister', id: 'api-1', awaitSpread: true });
      const runs = fixture.signals.length;
      late.resolve(answer);
      await registering;
      await fixture.clock.advance(60_000);
      expect(fixture.puts.at(-1)).toEqual({ text: 'api-1: gone', awaitSpread: true });
      expect([fixture.signals.length, fixture.registrar.outputs('api-1')]).toEqual([runs, null]);
    },
  );
});

describe('a deregistration', () => {
  it('stops the checks, aborts their runs and notifies the engine', async () => {
    const fixture = new RegistrarFixture();
    fixture.does = hanging(fixture.clock);
    await fixture.register();
    await fixture.registrar.request({ kind: 'deregister', id: 'api-1', awaitSpread: false });
    expect(fixture.texts.at(-1)).toBe('api-1: gone');
    expect(fixture.signals.every(({ aborted }) => aborted)).toBe(true);
    await fixture.clock.advance(60_000);
    expect(fixture.signals.length).toBe(1);
    expect(fixture.clock.armed).toBe(0);
  });

  it('of an unknown service still reaches the engine', async () => {
    const fixture = new RegistrarFixture();
    const request = { kind: 'deregister', id: 'old', awaitSpread: false } as const;
    expect(codeOf(await fixture.registrar.request(request))).toBe('ok');
    expect(fixture.texts).toEqual(['old: gone']);
  });
});

describe('the mode', () => {
  it('is announced with `awaitSpread`, and is kept with later verdicts', async () => {
    const fixture = new RegistrarFixture();
    await fixture.register();
    const request = { kind: 'set-mode', id: 'api-1', mode: 'draining', awaitSpread: true } as const;
    expect(codeOf(await fixture.registrar.request(request))).toBe('ok');
    expect(fixture.puts.at(-1)).toEqual({ text: 'api-1: draining tcp=passing', awaitSpread: true });
    fixture.does = () => Promise.resolve(bad);
    await fixture.clock.advance(60_000);
    expect(fixture.texts.at(-1)).toBe('api-1: draining tcp=critical');
  });

  it('of an unknown instance cannot be set', async () => {
    const request = { kind: 'set-mode', id: 'x', mode: 'serving', awaitSpread: false } as const;
    expect(codeOf(await new RegistrarFixture().registrar.request(request))).toBe('ERR_STATE');
  });
});

describe('a TTL check', () => {
  const report = { kind: 'report', id: 'api-1', check: 'ttl', status: 'passing' } as const;

  it('passes while it gets reports, and answers a report once its status is announced', async () => {
    const fixture = new RegistrarFixture();
    await fixture.register([ttl]);
    expect(codeOf(await fixture.registrar.request({ ...report, output: 'hello' }))).toBe('ok');
    expect(fixture.texts.at(-1)).toBe('api-1: serving ttl=passing');
    await fixture.clock.advance(29_999);
    expect(fixture.puts.length).toBe(2);
    await fixture.clock.advance(1);
    expect(fixture.texts.at(-1)).toBe('api-1: serving ttl=critical');
  });

  it('keeps the time of its last report when the TTL ends', async () => {
    const fixture = new RegistrarFixture();
    await fixture.register([ttl]);
    await fixture.clock.advance(500);
    await fixture.registrar.request({ ...report, output: '' });
    await fixture.clock.advance(100_000);
    expect(await fixture.registrar.request({ kind: 'outputs', id: 'api-1' })).toMatchObject({
      outputs: [{ status: 'critical', ranAt: 1_000_500, tookMs: 0 }],
    });
  });

  it('is the only kind of check that accepts reports', async () => {
    const fixture = new RegistrarFixture();
    await fixture.register([tcp]);
    const reply = await fixture.registrar.request({ ...report, check: 'tcp', output: '' });
    expect(codeOf(reply)).toBe('ERR_OPTION');
    const unknown = await fixture.registrar.request({ ...report, id: 'x', output: '' });
    expect(codeOf(unknown)).toBe('ERR_STATE');
  });
});

describe('the outputs of an instance', () => {
  it('say what each check last found, when, and how long it took', async () => {
    const fixture = new RegistrarFixture();
    fixture.does = () =>
      new Promise((resolve) => {
        fixture.clock.setTimeout(() => resolve({ status: 'warning', output: 'slow' }), 700);
      });
    await fixture.register([tcp, ttl]);
    await fixture.clock.advance(1000);
    const expected = [
      {
        name: 'tcp',
        status: 'warning',
        kind: 'tcp',
        output: 'slow',
        ranAt: 1_000_000,
        tookMs: 700,
      },
      {
        name: 'ttl',
        status: 'critical',
        kind: 'ttl',
        output: '',
        ranAt: undefined,
        tookMs: 0,
      },
    ];
    const reply = await fixture.registrar.request({ kind: 'outputs', id: 'api-1' });
    const history = {
      status: 'critical',
      ageMs: 1000,
      changes: [[{ status: 'warning', ageMs: 300 }], [{ status: 'critical', ageMs: 1_000 }]],
    };
    expect(reply).toEqual({ ok: true, outputs: expected, history });
    const encoded = fixture.registrar.outputs('api-1');
    expect(encoded === null ? undefined : decodeCheckOutputs(encoded)).toEqual({
      outputs: expected,
      history,
    });
  });

  it('exist only for the node’s own instances', async () => {
    const fixture = new RegistrarFixture();
    expect(codeOf(await fixture.registrar.request({ kind: 'outputs', id: 'x' }))).toBe('ERR_STATE');
    expect(fixture.registrar.outputs('x')).toBeNull();
  });

  it('are bounded, whatever a check says', async () => {
    const fixture = new RegistrarFixture();
    fixture.does = () => Promise.resolve({ status: 'passing', output: 'é'.repeat(100_000) });
    await fixture.register();
    const reply = await fixture.registrar.request({ kind: 'outputs', id: 'api-1' });
    expect(reply.ok && reply.outputs.map(({ output }) => output)).toEqual(['é'.repeat(2048)]);
  });
});

describe("the owner's log", () => {
  it('says why a service that has never passed its checks gets no requests', async () => {
    const fixture = new RegistrarFixture();
    fixture.does = () =>
      Promise.resolve({ status: 'critical', output: `no route\n${'x'.repeat(999)}` });
    await fixture.register();
    const fields = { service: 'api', id: 'api-1', check: 'tcp', output: 'no route' };
    expect(fixture.notes).toEqual([{ level: 'warn', text: 'a health check is critical', fields }]);
  });

  it('gets each change of a verdict, and no other result', async () => {
    const fixture = new RegistrarFixture();
    const results = [good, bad, good, bad, bad, bad, bad, good, bad, good, good, good];
    fixture.does = () => Promise.resolve(results.shift() ?? good);
    await fixture.register();
    await fixture.clock.advance(300_000);
    expect(
      fixture.notes.map(({ level, fields }) => `${level} ${String(fields['output'])}`),
    ).toEqual(['info ok', 'warn down', 'info ok']);
  });
});

describe('an instance whose check is critical for too long', () => {
  it('is deregistered, and the expiry is reported', async () => {
    const fixture = new RegistrarFixture();
    fixture.does = () => Promise.resolve(bad);
    const spec = { ...tcp, deregisterCriticalAfterMs: 60_000 };
    await fixture.register([spec, ttl]);
    await fixture.clock.advance(59_999);
    expect(fixture.expired).toEqual([]);
    await fixture.clock.advance(1);
    const expiry = { id: 'api-1', check: 'tcp', criticalForMs: 60_000 };
    expect(fixture.expired).toEqual([expiry]);
    expect(fixture.notes.at(-1)).toMatchObject({ level: 'warn', fields: expiry });
    expect(fixture.texts.at(-1)).toBe('api-1: gone');
    expect(fixture.clock.armed).toBe(0);
  });

  it('can be registered again, and then gets the whole time again', async () => {
    const fixture = new RegistrarFixture();
    fixture.does = () => Promise.resolve(bad);
    const spec = { ...tcp, deregisterCriticalAfterMs: 60_000 };
    await fixture.register([spec]);
    await fixture.clock.advance(60_000);
    await fixture.register([spec]);
    await fixture.clock.advance(59_999);
    expect(fixture.expired.length).toBe(1);
  });
});

describe('closing the registrar', () => {
  it('waits until all runs have ended, and deregisters nothing', async () => {
    const fixture = new RegistrarFixture();
    fixture.does = hanging(fixture.clock, 1000);
    await fixture.register();
    const puts = fixture.puts.length;
    let isClosed = false;
    const closing = fixture.registrar.close().then(() => (isClosed = true));
    await fixture.clock.advance(999);
    expect(isClosed).toBe(false);
    await fixture.clock.advance(1);
    await closing;
    expect(fixture.puts.length).toBe(puts);
    expect(fixture.clock.armed).toBe(0);
    expect(await fixture.register()).toBe('ERR_STATE');
    await fixture.registrar.close();
  });

  it('also stops the checks that a pending registration would replace', async () => {
    const fixture = new RegistrarFixture();
    fixture.does = hanging(fixture.clock);
    await fixture.register();
    fixture.answers = () => new Promise(() => undefined);
    void fixture.registrar.request({ kind: 'register', registration: registration([]) });
    await settled();
    await Promise.all([fixture.registrar.close(), fixture.clock.advance(0)]);
    expect(fixture.signals.every(({ aborted }) => aborted)).toBe(true);
    expect(fixture.clock.armed).toBe(0);
  });
});

describe('the runs of checks', () => {
  it('start 32 at a time; the others wait for their turn and get it', async () => {
    const fixture = new RegistrarFixture();
    const ends: (() => void)[] = [];
    fixture.does = () => new Promise((resolve) => ends.push(() => resolve(good)));
    const checks = Array.from({ length: 40 }, (_, index) => ({ ...tcp, name: `tcp-${index}` }));
    await fixture.register(checks);
    expect(fixture.running).toBe(32);
    for (const end of ends.splice(0, 8)) end();
    await fixture.clock.advance(0);
    expect(fixture.running).toBe(32);
    expect(ends.length).toBe(32);
  });

  it('free their slots when their checks are removed, whether they run or wait', async () => {
    const fixture = new RegistrarFixture();
    fixture.does = hanging(fixture.clock);
    const checks = Array.from({ length: 40 }, (_, index) => ({ ...tcp, name: `tcp-${index}` }));
    await fixture.register(checks);
    await fixture.register([], { id: 'idle' });
    await fixture.register(checks.slice(0, 4));
    await fixture.clock.advance(0);
    // The four that go on; the 36 others are gone, eight of which had waited.
    expect(fixture.running).toBe(4);
    await fixture.register(checks, { id: 'api-2' });
    expect(fixture.running).toBe(32);
  });

  it('of the same check never overlap, even if a run outlasts its timeout', async () => {
    const fixture = new RegistrarFixture();
    fixture.does = hanging(fixture.clock, 8000);
    await fixture.register([{ ...tcp, intervalMs: 1000, timeoutMs: 1000 }]);
    let most = 0;
    for (let second = 0; second < 60; second += 1) {
      await fixture.clock.advance(1000);
      most = Math.max(most, fixture.running);
    }
    expect(most).toBe(1);
    expect(fixture.signals.length).toBe(7);
  });

  it('that never end make their check critical all the same', async () => {
    const fixture = new RegistrarFixture();
    fixture.does = () => new Promise(() => undefined);
    await fixture.register([tcp], {}, [{ name: 'tcp', status: 'passing' }]);
    await fixture.clock.advance(29_999);
    expect(fixture.texts.at(-1)).toBe('api-1: serving tcp=critical');
    expect(fixture.signals.length).toBe(1);
    const reply = await fixture.registrar.request({ kind: 'outputs', id: 'api-1' });
    expect(reply.ok && reply.outputs[0]?.output).toMatch('has not ended yet');
  });
});
