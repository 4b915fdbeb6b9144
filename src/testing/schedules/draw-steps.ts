/** Draws the steps of a schedule: faults that begin, overlap and end, and the waits between them. */

import { randomInteger } from '../../utils/random.ts';
import type { Random } from '../../utils/random.ts';
import type { Fault } from './fault.ts';
import type { FaultModel, FaultRequest } from './fault-model.ts';

type Kind = FaultRequest['kind'];
type Pace = 'quick' | 'slow';

/** The constraints of the user on the steps of a schedule. */
export interface DrawLimits {
  /** The allowed kinds of faults, and one `do` for each action. */
  readonly kinds: readonly Kind[];
  readonly faultsMax: number;
  readonly waitMsMax: number;
}

/** Both functions read fast-check's one stream of numbers. So the order of the calls decides what a seed draws. */
export interface Dice {
  readonly random: Random;
  /** Draws the details of a fault, such as its server and its loss rate. */
  readonly request: () => FaultRequest;
}

/** The chance that a schedule hits the program's start. Any other first lets the program build up some state. */
const earlyChance = 0.1;
/** The chance that a schedule is slow: it has long waits and few restarts, so that an outage can last for minutes. */
const slowChance = 0.15;
/** The chance that a step restarts a server, if one is down. A cluster that has lost its servers shows few bugs. */
const restartChance = { quick: 0.5, slow: 0.125 };
/** The chance that a fault ends in the next step. Otherwise it lasts until it is in the way of another one. */
const endChance = 0.2;
/** A request can be impossible, such as an action while all servers are paused. So a fault gets several draws. */
const drawsPerFault = 10;

export function drawSteps(model: FaultModel, dice: Dice, limits: DrawLimits): readonly Fault[] {
  const { random } = dice;
  const pace: Pace = random() < slowChance ? 'slow' : 'quick';
  const mix = new Mix(random, limits.kinds);
  const { firstWaitMs, faults } = drawOutline(random, limits);
  const steps: Fault[] = [{ kind: 'pass', ms: firstWaitMs }];
  let granted = 0;
  let request: FaultRequest | undefined;
  for (let draws = 0; granted < faults && draws < faults * drawsPerFault; draws += 1) {
    request = nextRequest(request, model, { mix, pace }, dice);
    const fault = model.grant(request);
    if (fault === undefined) {
      mix.widen();
      continue;
    }
    model.apply(fault);
    steps.push(fault, { kind: 'pass', ms: drawWaitMs(random, pace, limits.waitMsMax) });
    granted += 1;
  }
  return steps.filter((step) => step.kind !== 'pass' || step.ms > 0);
}

/** The kinds of faults in one schedule. One fault can hide the harm of another, so each mix lacks some kinds. */
class Mix {
  readonly #random: Random;
  /** All allowed kinds. Crashes and actions are listed twice: they change a program's state, so most bugs need several. */
  readonly #allowed: readonly Kind[];
  readonly #chosen: Kind[];

  constructor(random: Random, kinds: readonly Kind[]) {
    this.#random = random;
    this.#allowed = [...kinds, ...kinds.filter((kind) => kind === 'crash' || kind === 'do')];
    this.#chosen = this.#allowed.map(() => oneOf(random, this.#allowed));
  }

  draw(): Kind {
    return oneOf(this.#random, this.#chosen);
  }

  /** Adds a kind, because those in the mix may all be impossible. */
  widen(): void {
    this.#chosen.push(oneOf(this.#random, this.#allowed));
  }
}

/** Draws the wait before the first fault, and the number of faults. Only a schedule that begins at once may be short. */
function drawOutline(
  random: Random,
  { faultsMax, waitMsMax }: DrawLimits,
): { readonly firstWaitMs: number; readonly faults: number } {
  if (random() < earlyChance) return { firstWaitMs: 0, faults: Math.ceil(random() * faultsMax) };
  return { firstWaitMs: wholeSecondsMs(random, waitMsMax), faults: faultsMax };
}

/** Asks to restart a server, to end the previous fault, or to begin a new one. */
function nextRequest(
  previous: FaultRequest | undefined,
  model: FaultModel,
  { mix, pace }: { readonly mix: Mix; readonly pace: Pace },
  { random, request }: Dice,
): FaultRequest {
  // The end of a crash is a restart.
  if (model.hasDown && random() < restartChance[pace])
    return { ...request(), kind: 'crash', isEnd: true };
  if (previous?.isEnd === false && random() < endChance) return { ...previous, isEnd: true };
  return { ...request(), kind: mix.draw(), isEnd: false };
}

function drawWaitMs(random: Random, pace: Pace, waitMsMax: number): number {
  const forExpiry = [wholeSecondsMs(random, waitMsMax), waitMsMax];
  if (pace === 'slow') return oneOf(random, forExpiry);
  const forRace = [0, 0, logUniform(random, 1_000)];
  const forVerdict = [wholeSecondsMs(random, 10_000)];
  return Math.min(oneOf(random, [...forRace, ...forVerdict, ...forExpiry]), waitMsMax);
}

/** Draws a wait of whole seconds, of at most `msMax`. */
function wholeSecondsMs(random: Random, msMax: number): number {
  return Math.min(logUniform(random, msMax / 1_000) * 1_000, msMax);
}

/** Draws a whole number from 1 to `max`. Each order of magnitude is equally likely. */
function logUniform(random: Random, max: number): number {
  return Math.round(max ** random());
}

function oneOf<T>(random: Random, items: readonly T[]): T {
  return items[randomInteger(random, items.length)] as T;
}
