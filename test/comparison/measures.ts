/** What a user sees of a played program, as numbers of which the lower is the better. */

import type { Caller, Program } from './programs.ts';

interface Call {
  readonly result: 'right' | 'wrong' | 'failed';
  readonly server: string | undefined;
  readonly isFar: boolean;
  /** Without the time for which a long poll is meant to wait. */
  readonly firstByteMs: number;
}

/** The result of `play.mjs`. */
export interface Outcome {
  /** For each caller. */
  readonly calls: readonly (readonly Call[])[];
  readonly goneAfterMs: number;
  readonly emitted: readonly string[];
  /** What each server has received. */
  readonly events: readonly (readonly { readonly id: string; readonly time: number }[])[];
  readonly bytes: number;
}

/** A value is flagged if it exceeds `earlier * times + plus`. */
export const tolerances = {
  'wrong answers, %': { times: 1.2, plus: 5 },
  'failed calls, %': { times: 1.2, plus: 3 },
  'share of the busiest instance, %': { times: 1.3, plus: 10 },
  'calls that leave the zone, %': { times: 1.2, plus: 5 },
  'mean time to the first byte, ms': { times: 1.5, plus: 50 },
  'time until the instance is gone, ms': { times: 1.5, plus: 3_000 },
  'lost events': { times: 1, plus: 0 },
  'doubled events': { times: 1, plus: 0 },
  'events with several times': { times: 1, plus: 0 },
  "events out of their sender's order": { times: 1, plus: 0 },
  'bytes of gossip': { times: 1.3, plus: 0 },
} as const;

export interface Measure {
  readonly name: keyof typeof tolerances;
  readonly value: number;
  readonly caller?: Caller;
}

/** Stands for an answer that never comes. It is far above a call's timeout, but finite, so that means exist. */
const neverMs = 60_000;

const sum = (values: readonly number[]): number => values.reduce((all, one) => all + one, 0);
export const mean = (values: readonly number[]): number => sum(values) / Math.max(1, values.length);
const percent = (calls: readonly Call[], is: (call: Call) => boolean): number =>
  mean(calls.map((call) => (is(call) ? 100 : 0)));

/** Two outcomes of one program give the same measures in the same order. */
export function measuresOf(program: Program, outcome: Outcome): Measure[] {
  return [
    ...program.callers.flatMap((caller, at) => ofCalls(caller, outcome.calls[at] ?? [])),
    ...ofEvents(outcome),
    { name: 'time until the instance is gone, ms', value: outcome.goneAfterMs },
    { name: 'bytes of gossip', value: outcome.bytes },
  ];
}

function ofCalls(caller: Caller, calls: readonly Call[]): Measure[] {
  const right = calls.filter(({ result }) => result === 'right');
  const shares = [...new Set(right.map(({ server }) => server))].map((name) =>
    percent(right, ({ server }) => server === name),
  );
  const orWorst = (value: number, worst: number): number => (right.length === 0 ? worst : value);
  const wantsNear = !['default', 'round-robin'].includes(caller.strategy);
  const measures: Measure[] = [
    { name: 'wrong answers, %', value: percent(calls, ({ result }) => result === 'wrong') },
    { name: 'failed calls, %', value: percent(calls, ({ result }) => result === 'failed') },
    { name: 'share of the busiest instance, %', value: orWorst(Math.max(...shares), 100) },
    {
      name: 'calls that leave the zone, %',
      value: percent(calls, (one) => wantsNear && one.isFar),
    },
    {
      name: 'mean time to the first byte, ms',
      value: orWorst(mean(right.map((one) => one.firstByteMs)), neverMs),
    },
  ];
  return measures.map((measure) => ({ ...measure, caller }));
}

function ofEvents({ emitted, events }: Outcome): Measure[] {
  const copies = emitted.flatMap((id) => events.map((all) => all.filter((one) => one.id === id)));
  const timesOf = (id: string) =>
    new Set(events.flat().flatMap((one) => (one.id === id ? [one.time] : [])));
  // An id is the sender's name and a running number.
  const overtaken = events.flatMap((all) =>
    all.filter(({ id, time }) =>
      all.some((next) => next.id.startsWith(id.slice(0, -3)) && next.id > id && next.time <= time),
    ),
  );
  return [
    { name: 'lost events', value: copies.filter(({ length }) => length === 0).length },
    { name: 'doubled events', value: copies.filter(({ length }) => length > 1).length },
    {
      name: 'events with several times',
      value: emitted.filter((id) => timesOf(id).size > 1).length,
    },
    { name: "events out of their sender's order", value: overtaken.length },
  ];
}
