/** How well clients choose among instances whose queues are in use. */

import { seededRandom } from '../../src/model/random.ts';
import { drawScene } from '../clients/busy-fleet/drawn-scenes.ts';
import { isClearlyWorse } from '../clients/busy-fleet/model.ts';
import type { Outcome } from '../clients/busy-fleet/model.ts';
import { rules } from '../clients/busy-fleet/rules.ts';
import { scenes } from '../clients/busy-fleet/scenes.ts';
import type { Scene } from '../clients/busy-fleet/scenes.ts';
import { libraries, playOnSockets, strategies } from '../clients/busy-fleet/sockets.ts';
import { playVirtual } from '../clients/busy-fleet/virtual.ts';
import type { Case, Samples, Scenario } from '../harness/scenario.ts';

const seed = 1;
const random = seededRandom(seed);
const sets = new Map([
  [`${scenes.size} scenes`, [...scenes.values()]],
  ['400 drawn', Array.from({ length: 400 }, () => drawScene(random))],
]);
const ruleNames = Object.keys(rules);
const challengers = ruleNames.filter((name) => name !== 'round-robin');
const sidesOf = (library: string): string[] => strategies.map((one) => `${library}, ${one}`);

export const busy: Scenario = {
  name: 'busy',
  title: 'Clients: a busy fleet',
  about:
    'Time is virtual. In the scenes, requests have uneven costs at 75 % load, half of the machines are older, one instance cuts every body, most calls take 2 s, or streams queue before they begin, also beside a flaky instance. The drawn fleets have 2 to 20 servers with 1 to 16 workers, 1 to 20 clients, mixed routes, long polls or streams, and mostly a fault. A rule is clearly worse than another if its errors and wrong answers are a tenth and one point higher, its p99 a half, or its mean a quarter. It has "lost" if it is clearly worse than any other rule. `busy-sockets` confirms scenes with real clients.',
  published: {
    cases: /^(tail-75|generations|cut-streams|dear-calls|queued-streams|flaky-streams|\d.*)$/,
    repeats: 1,
  },
  kinds: ['folkmoot'],
  figures: {
    ...figuresOf({ p99: 'ms', errors: '%', lost: 'scenes' }, ruleNames),
    ...figuresOf({ 'worse than round-robin': 'scenes' }, challengers),
    'better than round-robin, default': { unit: 'scenes', better: 'higher' },
  },
  cases: [...scenes.keys(), ...sets.keys()].map(caseOf),
  quickCases: [caseOf('quiet')],
  async run({ case: { label } }) {
    const play = (scene: Scene): Outcome[] =>
      Object.values(rules).map((rule) => playVirtual(scene, rule, seed));
    const rows = sets.get(label)?.map(play);
    if (rows === undefined) return samplesOf(ruleNames, play(scenes.get(label) as Scene));
    const worse = (name: string, others: readonly string[]): number =>
      rows.filter((row) => {
        const of = (rule: string): Outcome => row[ruleNames.indexOf(rule)] as Outcome;
        return others.some((other) => isClearlyWorse(of(name), of(other)));
      }).length;
    return Object.fromEntries([
      ...ruleNames.map((name) => [`lost, ${name}`, worse(name, ruleNames)] as const),
      ...challengers.map(
        (name) => [`worse than round-robin, ${name}`, worse(name, ['round-robin'])] as const,
      ),
      ['better than round-robin, default', worse('round-robin', ['default'])],
    ]);
  },
};

export const busySockets: Scenario = {
  name: 'busy-sockets',
  title: 'Clients: a busy fleet on real sockets',
  about:
    'Each client library plays scenes of `busy` for 20 s, against servers that wait on timers.',
  kinds: ['folkmoot'],
  figures: figuresOf({ p99: 'ms', errors: '%' }, Object.keys(libraries).flatMap(sidesOf)),
  cases: ['tail-75', 'generations', 'tenant-429', 'cut-streams'].map(caseOf),
  quickCases: [caseOf('cut-streams')],
  async run({ isQuick, case: { label } }) {
    const scene = { ...(scenes.get(label) as Scene), seconds: isQuick ? 1 : 20 };
    const samples = {};
    for (const library of Object.keys(libraries) as (keyof typeof libraries)[])
      Object.assign(samples, samplesOf(sidesOf(library), await playOnSockets(scene, library)));
    return samples;
  },
};

function caseOf(label: string): Case {
  return { label, nodes: 1, profile: 'lan' };
}

function figuresOf(units: Record<string, string>, sides: readonly string[]): Scenario['figures'] {
  return Object.fromEntries(
    Object.entries(units).flatMap(([name, unit]) =>
      sides.map((side) => [`${name}, ${side}`, { unit, better: 'lower' }] as const),
    ),
  );
}

function samplesOf(sides: readonly string[], outcomes: readonly Outcome[]): Samples {
  return Object.fromEntries(
    outcomes.flatMap(({ p99, errors }, at) => [
      [`p99, ${sides[at]}`, p99] as const,
      [`errors, ${sides[at]}`, errors] as const,
    ]),
  );
}
