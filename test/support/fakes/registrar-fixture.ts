/** A registrar with a clock that stands still, an engine that writes down what it is given, and probes that do as told. */

import { Registrar } from '../../../src/checks/registrar.ts';
import type { RegistrarOptions } from '../../../src/checks/registrar.ts';
import type { CheckSpec, RegistrationSpec } from '../../../src/checks/check-spec.ts';
import type { FreeProbe } from '../../../src/checks/probe.ts';
import type { CheckRun, Expiry } from '../../../src/checks/registrar-protocol.ts';
import type { CommandResult, Note } from '../../../src/core/output.ts';
import type { CheckOutcome } from '../../../src/machines/index.ts';
import { seededRandom } from '../../../src/utils/random.ts';
import type { ServiceRecord } from '../../../src/model/services/service.ts';
import { decodeServiceRecord } from '../../../src/wire/service-record.ts';
import { ManualClock, settled } from './manual-clock.ts';
import { recordOf } from './service-record.ts';

export const good: CheckOutcome = { status: 'passing', output: 'ok' };
export const bad: CheckOutcome = { status: 'critical', output: 'down' };
export const put: CommandResult = {
  ok: true,
  value: { kind: 'put-services', version: 1, complete: true },
};
export const refused: CommandResult = {
  ok: false,
  error: { code: 'ERR_SERVICE_LIMIT', message: 'too many', details: {} },
};

export const tcp: CheckSpec = {
  name: 'tcp',
  intervalMs: 10_000,
  timeoutMs: 5000,
  jitter: 0,
  rise: 2,
  fall: 3,
  initialStatus: 'critical',
  deregisterCriticalAfterMs: undefined,
  probe: { kind: 'tcp', host: '127.0.0.1', port: 80 },
};

export function registration(
  checks: readonly CheckSpec[] = [tcp],
  changes: Partial<ServiceRecord> = {},
  resumed?: RegistrationSpec['resumed'],
): RegistrationSpec {
  const { checks: _none, ...record } = recordOf('api', {
    id: 'api-1',
    address: '127.0.0.1',
    ...changes,
  });
  return { record, checks, ...(resumed !== undefined && { resumed }) };
}

/** What the engine was given: `id: mode, check=status …`, or `id: gone`. */
export interface Put {
  readonly text: string;
  readonly awaitSpread: boolean;
}

export class RegistrarFixture {
  readonly clock = new ManualClock(1_000_000);
  readonly puts: Put[] = [];
  readonly asked: CheckRun[] = [];
  readonly expired: Expiry[] = [];
  readonly notes: Note[] = [];
  readonly signals: AbortSignal[] = [];
  /** Runs that were begun and have not ended. */
  running = 0;
  /** What a run does. */
  does: (
    probe: FreeProbe,
    signal: AbortSignal,
    aborted?: (printed: string) => void,
  ) => Promise<CheckOutcome> = () => Promise.resolve(good);
  /** What the engine answers. */
  answers: (id: string) => Promise<CommandResult> = () => Promise.resolve(put);
  hrtimeNs = 0n;
  /** The record that the engine was given last. */
  record: ServiceRecord | undefined;
  readonly registrar: Registrar;

  constructor(more: Pick<RegistrarOptions, 'descriptorsMax'> = {}) {
    const options: RegistrarOptions = {
      descriptorsMax: Infinity,
      ...more,
      put: (services, awaitSpread) => {
        for (const { id, body } of services) {
          this.puts.push({ text: textOf(id, body), awaitSpread });
          this.record = body === null ? undefined : decodeServiceRecord(id, body);
        }
        return this.answers(services[0]?.id ?? '');
      },
      runCheck: (run) => this.asked.push(run),
      expired: (expiry) => this.expired.push(expiry),
      note: (note) => this.notes.push(note),
      now: this.clock.now,
      random: seededRandom(1),
      clock: this.clock,
      monotonicNs: () => this.hrtimeNs,
      runProbe: async (probe, signal, _closer, aborted) => {
        this.signals.push(signal);
        this.running += 1;
        try {
          return await this.does(probe, signal, aborted);
        } finally {
          this.running -= 1;
        }
      },
    };
    this.registrar = new Registrar(options);
  }

  get texts(): string[] {
    return this.puts.map(({ text }) => text);
  }

  async register(...args: Parameters<typeof registration>): Promise<string> {
    const registrations = [registration(...args)];
    const request = { kind: 'change-together', registrations, removed: [] } as const;
    const reply = await this.registrar.request(request);
    // Its checks have begun.
    await settled();
    return reply.ok ? 'ok' : reply.error.code;
  }
}

function textOf(id: string, body: Uint8Array | null): string {
  if (body === null) return `${id}: gone`;
  const record = decodeServiceRecord(id, body);
  const checks = record?.checks.map(({ name, status }) => `${name}=${status}`) ?? ['unreadable'];
  return `${id}: ${[record?.mode, ...checks].join(' ')}`;
}

/** A probe that ends when its signal is aborted, `lateMs` after that. */
export function hanging(clock: ManualClock, lateMs = 0): RegistrarFixture['does'] {
  return (_, signal) =>
    new Promise((resolve) => {
      signal.addEventListener('abort', () => clock.setTimeout(() => resolve(bad), lateMs));
    });
}
