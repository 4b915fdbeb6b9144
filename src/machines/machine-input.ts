/** Checks what a user gives to a machine. What cannot work is refused, and a doubtful number causes a warning. */

import type { AnyStateMachine, EventFrom } from 'xstate';
import { isObject } from '../utils/is-object.ts';
import { nearestText, refuseUnknown } from '../options/known-options.ts';
import { optionError, rangeText } from '../options/option-error.ts';
import type { Range } from '../options/option-error.ts';
import type { Parse } from '../options/option-table.ts';
import { warnOfUsage } from '../options/usage-warning.ts';

/** The input of a machine. Each field has a default, so the whole input is optional too. */
export type MachineInput<Options> =
  { readonly [Name in keyof Options]?: Options[Name] | undefined } | undefined;

/**
 * Fills in the defaults for `undefined` and `null`. Further fields stay, for the user's own actions and guards.
 *
 * @throws FolkmootError `ERR_OPTION`.
 */
export function readInput<Options extends object>(
  input: unknown,
  defaults: Options,
  fields: Readonly<Record<string, Parse<unknown>>>,
): Options {
  const given = input ?? {};
  const names = Object.keys(fields);
  if (!isObject(given))
    throw optionError('input', input, `Give an object with some of: ${names.join(', ')}.`);
  const fallbacks = defaults as Readonly<Record<string, unknown>>;
  const values = { ...fallbacks, ...given };
  const absent = names.filter((name) => !(name in given));
  for (const [name, value] of Object.entries(given)) {
    const parse = Object.hasOwn(fields, name) ? fields[name] : undefined;
    if (parse !== undefined) {
      const isSet = value !== undefined && value !== null;
      values[name] = isSet ? parse(`input.${name}`, value) : fallbacks[name];
      continue;
    }
    if (nearestText(name, absent) !== undefined) refuseUnknown('input', { [name]: value }, absent);
  }
  return values as Options; // Each known field is a default, or the result of its `parse`.
}

/** Accepts a number, also as text, as it comes from an environment variable. */
function numberIn(range: Range): Parse<number> {
  const remedy = `Give a number ${rangeText(range)}.`;
  return (option, value) => {
    const number = typeof value === 'string' && value.trim() !== '' ? Number(value) : value;
    if (typeof number !== 'number' || Number.isNaN(number))
      throw optionError(option, value, remedy);
    if (number < range.min || number > (range.max ?? Infinity))
      warnOfUsage(`Option ${option} is out of range. ${remedy}`);
    return number;
  };
}

/** A count or a time. `Infinity` means no limit. */
export const amount: Parse<number> = numberIn({ min: 0 });
export const share: Parse<number> = numberIn({ min: 0, max: 1 });

/** For each type of event, the fields that must be numbers. */
type NumberFields<Event extends { readonly type: string }> = {
  readonly [Each in Event as Each['type']]?: readonly (keyof Each & string)[];
};

/**
 * Makes the actors of `machine` warn of an event that lacks a number, which its guards would ignore in silence. The step
 * tables call only the guards, so they do not pay for this.
 */
export function warnOfMissingNumbers<Machine extends AnyStateMachine>(
  machine: Machine,
  fields: NumberFields<EventFrom<Machine>>,
): Machine {
  const byType = new Map(Object.entries(fields as Record<string, readonly string[]>));
  const transition = machine.transition.bind(machine);
  const provide = machine.provide.bind(machine);
  machine.transition = (snapshot, event, scope) => {
    for (const field of byType.get(event.type) ?? []) {
      if (Number.isNaN(Number(event[field])))
        warnOfUsage(
          `The event '${event.type}' of the ${machine.id} machine needs a number in '${field}'.`,
        );
    }
    return transition(snapshot, event, scope);
  };
  // `provide` builds a new machine from the configuration alone.
  machine.provide = (implementations) =>
    warnOfMissingNumbers(provide(implementations) as Machine, fields);
  return machine;
}
