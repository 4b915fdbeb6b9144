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
  Stage,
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
    const stage = new Stage();
    await stage.register();
    await stage.clock.advance(100_000);
    expect(stage.texts).toEqual(['api-1: serving tcp=critical', 'api-1: serving tcp=passing']);
    stage.does = () => Promise.resolve(bad);
    await stage.clock.advance(100_000);
    expect(stage.texts.slice(2)).toEqual(['api-1: serving tcp=critical']);
  });

  it('begins its checks only when the engine has taken it', async () => {
    const stage = new Stage();
    let take = (): void => undefined;
    stage.answers = () => new Promise((resolve) => (take = () => resolve(put)));
    const registering = stage.register();
    await settled();
    expect(stage.signals).toEqual([]);
    take();
    expect(await registering).toBe('ok');
    expect(stage.signals.length).toBe(1);
  });

  it('has no effect if the engine refuses it', async () => {
    const stage = new Stage();
    stage.answers = () => Promise.resolve(refused);
    expect(await stage.register()).toBe('ERR_SERVICE_LIMIT');
    await stage.clock.advance(60_000);
    expect(stage.signals).toEqual([]);
    expect(stage.registrar.outputs('api-1')).toBeNull();
    expect(stage.clock.armed).toBe(0);
  });

  it('that cannot be encoded is refused with a message', async () => {
    const stage = new Stage();
    expect(await stage.register([tcp], { service: 'two\nlines' })).toBe('ERR_OPTION');
    expect(stage.puts).toEqual([]);
  });

  it('without checks is announced and does nothing', async () => {
    const stage = new Stage();
    await stage.register([]);
    expect(stage.texts).toEqual(['api-1: serving']);
    expect(stage.clock.armed).toBe(0);
  });

  it('resumes with its last check results after a thread crash', async () => {
    const stage = new Stage();
    stage.does = () => Promise.resolve(bad);
    await stage.register([tcp], {}, [{ name: 'tcp', status: 'passing' }]);
    expect(stage.texts).toEqual(['api-1: serving tcp=passing']);
    await stage.clock.advance(19_000);
    expect(stage.puts.length).toBe(1);
    await stage.clock.advance(1000);
    expect(stage.texts.slice(1)).toEqual(['api-1: serving tcp=critical']);
  });
});

describe('an update', () => {
  it('keeps the state of unchanged checks, and starts changed checks from their last status', async () => {
    const stage = new Stage();
    const other = { ...tcp, name: 'other' };
    await stage.register([tcp, other]);
    await stage.clock.advance(5000);
    await stage.register(
      [
        { ...tcp, probe: { ...tcp.probe } },
        { ...other, fall: 5 },
      ],
      { port: 81 },
    );
    expect(stage.texts.slice(-2)).toEqual([
      'api-1: serving tcp=passing other=passing',
      'api-1: serving tcp=passing other=passing',
    ]);
    // The one that went on runs when it would have, the other began at 5 s.
    const before = stage.signals.length;
    await stage.clock.advance(5000);
    expect(stage.signals.length).toBe(before + 1);
    await stage.clock.advance(5000);
    expect(stage.signals.length).toBe(before + 2);
  });

  it('that the engine refuses leaves everything as it was', async () => {
    const stage = new Stage();
    await stage.register();
    stage.answers = () => Promise.resolve(refused);
    expect(await stage.register([tcp, { ...tcp, name: 'more' }])).toBe('ERR_SERVICE_LIMIT');
    stage.answers = () => Promise.resolve(put);
    // What the engine is told of then is the old one.
    expect(stage.texts.at(-1)).toBe('api-1: serving tcp=passing');
    stage.does = () => Promise.resolve(bad);
    await stage.clock.advance(60_000);
    expect(stage.texts.at(-1)).toBe('api-1: serving tcp=critical');
    expect(stage.notes.map(({ text }) => text)).toEqual([
      'a health check is passing',
      'a verdict could not be announced',
      'a health check is critical',
    ]);
  });

  it('of the mode that the engine refuses is not published with the next verdict', async () => {
    const stage = new Stage();
    await stage.register();
    stage.answers = () => Promise.resolve(refused);
    const draining = { kind: 'set-mode', mode: 'draining', awaitSpread: false } as const;
    expect(await stage.registrar.request({ ...draining, id: 'api-1' })).toEqual(refused);
    stage.answers = () => Promise.resolve(put);
    stage.does = () => Promise.resolve(bad);
    await stage.clock.advance(60_000);
    expect(stage.texts.at(-1)).toBe('api-1: serving tcp=critical');
  });

  it('aborts the run of a check that was removed', async () => {
    const stage = new Stage();
    stage.does = hanging(stage.clock);
    await stage.register();
    await stage.register([]);
    expect(stage.signals.map(({ aborted }) => aborted)).toEqual([true]);
  });
});

describe('requests for one instance', () => {
  it.each([put, refused])(
    'act at once, and the answer to an earlier one undoes nothing (ok: $ok)',
    async (answer) => {
      const stage = new Stage();
      await stage.register([{ ...tcp, name: 'old' }]);
      const late = Promise.withResolvers<typeof put>();
      stage.answers = () => late.promise;
      const registering = stage.register();
      stage.answers = () => Promise.resolve(put);
      await stage.registrar.request({ kind: 'deregister', id: 'api-1', awaitSpread: true });
      const runs = stage.signals.length;
      late.resolve(answer);
      await registering;
      await stage.clock.advance(60_000);
      expect(stage.puts.at(-1)).toEqual({ text: 'api-1: gone', awaitSpread: true });
      expect([stage.signals.length, stage.registrar.outputs('api-1')]).toEqual([runs, null]);
    },
  );
});

describe('a deregistration', () => {
  it('stops the checks, aborts their runs and notifies the engine', async () => {
    const stage = new Stage();
    stage.does = hanging(stage.clock);
    await stage.register();
    await stage.registrar.request({ kind: 'deregister', id: 'api-1', awaitSpread: false });
    expect(stage.texts.at(-1)).toBe('api-1: gone');
    expect(stage.signals.every(({ aborted }) => aborted)).toBe(true);
    await stage.clock.advance(60_000);
    expect(stage.signals.length).toBe(1);
    expect(stage.clock.armed).toBe(0);
  });

  it('of an unknown service still reaches the engine', async () => {
    const stage = new Stage();
    const request = { kind: 'deregister', id: 'old', awaitSpread: false } as const;
    expect(codeOf(await stage.registrar.request(request))).toBe('ok');
    expect(stage.texts).toEqual(['old: gone']);
  });
});

describe('the mode', () => {
  it('is announced with `awaitSpread`, and is kept with later verdicts', async () => {
    const stage = new Stage();
    await stage.register();
    const request = { kind: 'set-mode', id: 'api-1', mode: 'draining', awaitSpread: true } as const;
    expect(codeOf(await stage.registrar.request(request))).toBe('ok');
    expect(stage.puts.at(-1)).toEqual({ text: 'api-1: draining tcp=passing', awaitSpread: true });
    stage.does = () => Promise.resolve(bad);
    await stage.clock.advance(60_000);
    expect(stage.texts.at(-1)).toBe('api-1: draining tcp=critical');
  });

  it('of an unknown instance cannot be set', async () => {
    const request = { kind: 'set-mode', id: 'x', mode: 'serving', awaitSpread: false } as const;
    expect(codeOf(await new Stage().registrar.request(request))).toBe('ERR_STATE');
  });
});

describe('a TTL check', () => {
  const report = { kind: 'report', id: 'api-1', check: 'ttl', status: 'passing' } as const;

  it('passes while it gets reports, and answers a report once its status is announced', async () => {
    const stage = new Stage();
    await stage.register([ttl]);
    expect(codeOf(await stage.registrar.request({ ...report, output: 'hello' }))).toBe('ok');
    expect(stage.texts.at(-1)).toBe('api-1: serving ttl=passing');
    await stage.clock.advance(29_999);
    expect(stage.puts.length).toBe(2);
    await stage.clock.advance(1);
    expect(stage.texts.at(-1)).toBe('api-1: serving ttl=critical');
  });

  it('keeps the time of its last report when the TTL ends', async () => {
    const stage = new Stage();
    await stage.register([ttl]);
    await stage.clock.advance(500);
    await stage.registrar.request({ ...report, output: '' });
    await stage.clock.advance(100_000);
    expect(await stage.registrar.request({ kind: 'outputs', id: 'api-1' })).toMatchObject({
      outputs: [{ status: 'critical', ranAt: 1_000_500, tookMs: 0 }],
    });
  });

  it('is the only kind of check that accepts reports', async () => {
    const stage = new Stage();
    await stage.register([tcp]);
    const reply = await stage.registrar.request({ ...report, check: 'tcp', output: '' });
    expect(codeOf(reply)).toBe('ERR_OPTION');
    const unknown = await stage.registrar.request({ ...report, id: 'x', output: '' });
    expect(codeOf(unknown)).toBe('ERR_STATE');
  });
});

describe('the outputs of an instance', () => {
  it('say what each check last found, when, and how long it took', async () => {
    const stage = new Stage();
    stage.does = () =>
      new Promise((resolve) => {
        stage.clock.setTimeout(() => resolve({ status: 'warning', output: 'slow' }), 700);
      });
    await stage.register([tcp, ttl]);
    await stage.clock.advance(1000);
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
    const reply = await stage.registrar.request({ kind: 'outputs', id: 'api-1' });
    const history = {
      status: 'critical',
      ageMs: 1000,
      changes: [[{ status: 'warning', ageMs: 300 }], [{ status: 'critical', ageMs: 1_000 }]],
    };
    expect(reply).toEqual({ ok: true, outputs: expected, history });
    const encoded = stage.registrar.outputs('api-1');
    expect(encoded === null ? undefined : decodeCheckOutputs(encoded)).toEqual({
      outputs: expected,
      history,
    });
  });

  it('exist only for the node’s own instances', async () => {
    const stage = new Stage();
    expect(codeOf(await stage.registrar.request({ kind: 'outputs', id: 'x' }))).toBe('ERR_STATE');
    expect(stage.registrar.outputs('x')).toBeNull();
  });

  it('are bounded, whatever a check says', async () => {
    const stage = new Stage();
    stage.does = () => Promise.resolve({ status: 'passing', output: 'é'.repeat(100_000) });
    await stage.register();
    const reply = await stage.registrar.request({ kind: 'outputs', id: 'api-1' });
    expect(reply.ok && reply.outputs.map(({ output }) => output)).toEqual(['é'.repeat(2048)]);
  });
});

describe("the owner's log", () => {
  it('says why a service that has never passed its checks gets no requests', async () => {
    const stage = new Stage();
    stage.does = () =>
      Promise.resolve({ status: 'critical', output: `no route\n${'x'.repeat(999)}` });
    await stage.register();
    const fields = { service: 'api', id: 'api-1', check: 'tcp', output: 'no route' };
    expect(stage.notes).toEqual([{ level: 'warn', text: 'a health check is critical', fields }]);
  });

  it('gets each change of a verdict, and no other result', async () => {
    const stage = new Stage();
    const results = [good, bad, good, bad, bad, bad, bad, good, bad, good, good, good];
    stage.does = () => Promise.resolve(results.shift() ?? good);
    await stage.register();
    await stage.clock.advance(300_000);
    expect(stage.notes.map(({ level, fields }) => `${level} ${String(fields['output'])}`)).toEqual([
      'info ok',
      'warn down',
      'info ok',
    ]);
  });
});

describe('an instance whose check is critical for too long', () => {
  it('is deregistered, and the expiry is reported', async () => {
    const stage = new Stage();
    stage.does = () => Promise.resolve(bad);
    const spec = { ...tcp, deregisterCriticalAfterMs: 60_000 };
    await stage.register([spec, ttl]);
    await stage.clock.advance(59_999);
    expect(stage.expired).toEqual([]);
    await stage.clock.advance(1);
    const expiry = { id: 'api-1', check: 'tcp', criticalForMs: 60_000 };
    expect(stage.expired).toEqual([expiry]);
    expect(stage.notes.at(-1)).toMatchObject({ level: 'warn', fields: expiry });
    expect(stage.texts.at(-1)).toBe('api-1: gone');
    expect(stage.clock.armed).toBe(0);
  });

  it('can be registered again, and then gets the whole time again', async () => {
    const stage = new Stage();
    stage.does = () => Promise.resolve(bad);
    const spec = { ...tcp, deregisterCriticalAfterMs: 60_000 };
    await stage.register([spec]);
    await stage.clock.advance(60_000);
    await stage.register([spec]);
    await stage.clock.advance(59_999);
    expect(stage.expired.length).toBe(1);
  });
});

describe('closing the registrar', () => {
  it('waits until all runs have ended, and deregisters nothing', async () => {
    const stage = new Stage();
    stage.does = hanging(stage.clock, 1000);
    await stage.register();
    const puts = stage.puts.length;
    let isClosed = false;
    const closing = stage.registrar.close().then(() => (isClosed = true));
    await stage.clock.advance(999);
    expect(isClosed).toBe(false);
    await stage.clock.advance(1);
    await closing;
    expect(stage.puts.length).toBe(puts);
    expect(stage.clock.armed).toBe(0);
    expect(await stage.register()).toBe('ERR_STATE');
    await stage.registrar.close();
  });

  it('also stops the checks that a pending registration would replace', async () => {
    const stage = new Stage();
    stage.does = hanging(stage.clock);
    await stage.register();
    stage.answers = () => new Promise(() => undefined);
    void stage.registrar.request({ kind: 'register', registration: registration([]) });
    await settled();
    await Promise.all([stage.registrar.close(), stage.clock.advance(0)]);
    expect(stage.signals.every(({ aborted }) => aborted)).toBe(true);
    expect(stage.clock.armed).toBe(0);
  });
});

describe('the runs of checks', () => {
  it('start 32 at a time; the others wait for their turn and get it', async () => {
    const stage = new Stage();
    const ends: (() => void)[] = [];
    stage.does = () => new Promise((resolve) => ends.push(() => resolve(good)));
    const checks = Array.from({ length: 40 }, (_, index) => ({ ...tcp, name: `tcp-${index}` }));
    await stage.register(checks);
    expect(stage.running).toBe(32);
    for (const end of ends.splice(0, 8)) end();
    await stage.clock.advance(0);
    expect(stage.running).toBe(32);
    expect(ends.length).toBe(32);
  });

  it('free their slots when their checks are removed, whether they run or wait', async () => {
    const stage = new Stage();
    stage.does = hanging(stage.clock);
    const checks = Array.from({ length: 40 }, (_, index) => ({ ...tcp, name: `tcp-${index}` }));
    await stage.register(checks);
    await stage.register([], { id: 'idle' });
    await stage.register(checks.slice(0, 4));
    await stage.clock.advance(0);
    // The four that go on; the 36 others are gone, eight of which had waited.
    expect(stage.running).toBe(4);
    await stage.register(checks, { id: 'api-2' });
    expect(stage.running).toBe(32);
  });

  it('of the same check never overlap, even if a run outlasts its timeout', async () => {
    const stage = new Stage();
    stage.does = hanging(stage.clock, 8000);
    await stage.register([{ ...tcp, intervalMs: 1000, timeoutMs: 1000 }]);
    let most = 0;
    for (let second = 0; second < 60; second += 1) {
      await stage.clock.advance(1000);
      most = Math.max(most, stage.running);
    }
    expect(most).toBe(1);
    expect(stage.signals.length).toBe(7);
  });

  it('that never end make their check critical all the same', async () => {
    const stage = new Stage();
    stage.does = () => new Promise(() => undefined);
    await stage.register([tcp], {}, [{ name: 'tcp', status: 'passing' }]);
    await stage.clock.advance(29_999);
    expect(stage.texts.at(-1)).toBe('api-1: serving tcp=critical');
    expect(stage.signals.length).toBe(1);
    const reply = await stage.registrar.request({ kind: 'outputs', id: 'api-1' });
    expect(reply.ok && reply.outputs[0]?.output).toMatch('has not ended yet');
  });
});
