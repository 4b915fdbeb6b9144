/** What a user sees of a played program, as numbers of which the lower is the better. */

import type { DeployOutcome } from '../support/partitions/rolling-deploy.ts';
import type { Caller, CallsProgram, Program } from './programs.ts';

interface Call {
  readonly result: 'right' | 'wrong' | 'failed';
  readonly server: string | undefined;
  readonly isFar: boolean;
  /** Without the time for which a long poll is meant to wait. */
  readonly firstByteMs: number;
}

/** The result of `play.mjs`. */
export type Outcome = CallsOutcome | DeployOutcome;

interface CallsOutcome {
  /** For each caller. */
  readonly calls: readonly (readonly Call[])[];
  readonly goneAfterMs: number;
  readonly aliases: {
    /** Before the fault. */
    readonly missing: number;
    /** After their target has gone. */
    readonly offered: number;
    readonly flapping: number;
  };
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
  'copies moved': { times: 1.3, plus: 3 },
  'longest stop, ms': { times: 1.5, plus: 2_000 },
  'time of the deploy, ms': { times: 1.3, plus: 5_000 },
} as const;

/** The manual promises that these are 0. So they fail whatever the release does, which may have the same fault. */
const promises = [
  'aliases missing beside a healthy target',
  'aliases offered without their target',
  'aliases that flap',
  'failed reads',
  'partitions that a ready server lacks',
  'deploys that hang',
] as const;

export function isPromise(name: Measure['name']): name is (typeof promises)[number] {
  return promises.some((promise) => promise === name);
}

export interface Measure {
  readonly name: keyof typeof tolerances | (typeof promises)[number];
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
  return program.kind === 'deploy'
    ? ofDeploy(outcome as DeployOutcome)
    : ofCallsProgram(program, outcome as CallsOutcome);
}

function ofDeploy(outcome: DeployOutcome): Measure[] {
  return [
    { name: 'failed reads', value: outcome.failedReads },
    { name: 'partitions that a ready server lacks', value: outcome.lackingWhenReady },
    { name: 'deploys that hang', value: outcome.hangs ? 1 : 0 },
    { name: 'copies moved', value: outcome.copiesMoved },
    { name: 'longest stop, ms', value: outcome.longestStopMs },
    { name: 'time of the deploy, ms', value: outcome.deployMs },
  ];
}

function ofCallsProgram(program: CallsProgram, outcome: CallsOutcome): Measure[] {
  return [
    ...program.callers.flatMap((caller, at) => ofCalls(caller, outcome.calls[at] ?? [])),
    ...ofEvents(outcome),
    { name: 'time until the instance is gone, ms', value: outcome.goneAfterMs },
    { name: 'aliases missing beside a healthy target', value: outcome.aliases.missing },
    { name: 'aliases offered without their target', value: outcome.aliases.offered },
    { name: 'aliases that flap', value: outcome.aliases.flapping },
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

function ofEvents({ emitted, events }: CallsOutcome): Measure[] {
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
