/** How well clients choose among instances whose queues are in use. */

import { seededRandom } from '../../src/utils/random.ts';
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
  [`${scenes.size} scenarios`, [...scenes.values()]],
  ['400 random', Array.from({ length: 400 }, () => drawScene(random))],
]);
const ruleNames = Object.keys(rules);
const challengers = ruleNames.filter((name) => name !== 'round-robin');
const sidesOf = (library: string): string[] => strategies.map((one) => `${library}, ${one}`);

export const busy: Scenario = {
  name: 'busy',
  title: 'Clients: a busy fleet',
  about:
    'Time is virtual. Each of the first six columns is one scenario. In "tail-75", requests have very uneven costs, and the servers are 75 % busy. In "generations", half of the machines are older and slower. In "cut-streams", one instance breaks off every response body. In "dear-calls", most calls take 2 s. In "queued-streams", streamed responses wait in a queue before they begin, and in "flaky-streams", one instance also fails some of them.\n\nThe "random" fleets have 2 to 20 servers with 1 to 16 workers, 1 to 20 clients, and mixed routes, long polls or streams. Most of them have a fault.\n\nA strategy has "lost" a scenario if it is clearly worse there than at least one other strategy, in errors or in time. It is worse in errors if its percentage of errors and wrong answers exceeds 1.1 times that of the other by more than one point: above 12 % against 10 %, for example. It is worse in time if its p99 is over 50 % higher or its mean is over 25 % higher, and the difference is more than 5 ms. Time does not count against a strategy whose error rate is at least one point lower. The benchmark `busy-sockets` confirms scenarios with real clients.',
  published: {
    cases: /^(tail-75|generations|cut-streams|dear-calls|queued-streams|flaky-streams|\d.*)$/,
    repeats: 1,
  },
  kinds: ['folkmoot'],
  figures: {
    ...figuresOf({ p99: 'ms', errors: '%', lost: 'scenarios' }, ruleNames),
    ...figuresOf({ 'worse than round-robin': 'scenarios' }, challengers),
    'better than round-robin, default': { unit: 'scenarios', better: 'higher' },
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
    'Each client library plays scenarios of `busy` for 20 s, against servers that wait on timers.',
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
