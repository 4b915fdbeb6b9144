/** Reads arguments in Go's syntax: `-x=v`, `-x v` and `--x`. A boolean flag takes a value only after `=`. */

export interface Argument {
  /** The position in the list of arguments. */
  readonly at: number;
  readonly text: string;
  /** The flag's name without dashes; `undefined` if the argument is not a flag. */
  readonly flag: string | undefined;
  readonly value: string | undefined;
}

/** Yields each argument. If a flag `needsValue` and has no `=`, the next argument is its value. */
export function* readFlags(
  args: readonly string[],
  needsValue: (flag: string) => boolean,
): Generator<Argument> {
  for (let at = 0; at < args.length; at += 1) {
    const text = args[at] ?? '';
    const { flag, value } = /^--?(?<flag>[^-=][^=]*)(?:=(?<value>[^]*))?$/.exec(text)?.groups ?? {};
    const takesNext = flag !== undefined && value === undefined && needsValue(flag);
    yield { at, text, flag, value: takesNext ? args[at + 1] : value };
    if (takesNext) at += 1;
  }
}

export function isHelpFlag(flag: string | undefined): boolean {
  return flag === 'h' || flag === 'help';
}
