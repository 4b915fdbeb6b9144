import { once } from 'node:events';
import timers from 'node:timers/promises';
import { promisify } from 'node:util';
import { errorOf, event, ignore } from './helpers.mjs';

export const programs = {
  'invalid arguments of timers': () =>
    Promise.all(
      [
        ...[setTimeout, setInterval, setImmediate].map((start) => () => start('no function')),
        () => setTimeout(ignore, 1n),
        () => timers.setTimeout('1'),
        () => timers.setTimeout(1, 'value', 'no options'),
        () => timers.setTimeout(1, 'value', { signal: {} }),
        () => timers.setImmediate('value', { ref: 'yes' }),
        () => timers.setInterval(1, 'value', null).next(),
        () => AbortSignal.timeout(-1),
        () => AbortSignal.timeout(1.5),
        () => AbortSignal.timeout('1'),
      ].map(errorOf),
    ),

  'timers that overflow': async () => {
    const [month, fired] = [30 * 86_400_000, []];
    for (const ms of [month, Infinity]) setTimeout(() => fired.push(`${ms}`), ms);
    const longest = setTimeout(() => fired.push('the longest'), 2 ** 31 - 1);
    const [{ name }] = await Promise.all([
      event(process, 'warning'),
      timers.setTimeout(month),
      once(AbortSignal.timeout(month), 'abort'),
    ]);
    clearTimeout(longest);
    return [name, fired];
  },

  'promisified timers with a signal': () =>
    Promise.all([
      errorOf(() => promisify(setTimeout)(30_000, 'value', { signal: AbortSignal.timeout(1) })),
      errorOf(() => promisify(setImmediate)('value', { signal: AbortSignal.abort() })),
    ]),

  'timers that are due, have fired, and are cleared': async () => {
    const all = [setTimeout(ignore, 1), setInterval(ignore, 1), setTimeout(ignore, 30_000)];
    const states = () => all.map((timer) => timer['_destroyed']);
    const before = states();
    await timers.setTimeout(1);
    const fired = states();
    for (const timer of all) clearTimeout(timer);
    return [before, fired, states()];
  },
};
