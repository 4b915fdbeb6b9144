/**
 * Finds the places where a program that compiles with an earlier type no longer compiles with a later one. Each result
 * is a union of strings such as `reading ServiceInput.port`, or `never`.
 *
 * A further member of a union is no break, such as a new error code or a new kind of event. A value of a new kind is a
 * break, such as `undefined` where there was always a number.
 */

/** A program builds a value of the type and passes it to Folkmoot, or gets one from Folkmoot and reads it. */
export type Breaks<Earlier, Later, Name extends string> =
  Compare<'building', Earlier, Later, Name, []> | Compare<'reading', Earlier, Later, Name, []>;

type Use = 'building' | 'reading';
type Opposite<U extends Use> = U extends 'building' ? 'reading' : 'building';

/** Types can be recursive. A named type that lies deeper than this is compared under its own name. */
type DepthMax = 4;

type Callable = (...args: never) => unknown;

type Compare<U extends Use, Earlier, Later, Path extends string, Depth extends unknown[]> =
  IsFine<U, Earlier, Later> extends true
    ? never
    : HasNewKind<U, Earlier, Later> extends true
      ? `${U} ${Path}`
      : Depth['length'] extends DepthMax
        ? never
        : EachMember<U, Earlier, Later, Path, [...Depth, unknown]>;

type IsFine<U extends Use, Earlier, Later> = U extends 'building'
  ? Fits<[Earlier, IsBuildable<Earlier>], [Later, true] | [unknown, false]>
  : // A removed optional property does not keep a type from being assignable.
    Fits<[Later, keyof NonNullable<Earlier>], [Earlier, keyof NonNullable<Later>]>;

/** A program cannot build a value of a class with private members. It can only pass on one that Folkmoot has made. */
type IsBuildable<T> = [T] extends [Callable] ? true : Fits<{ [Key in keyof T]: T[Key] }, T>;

type Fits<A, B> = [A] extends [B] ? true : false;

type HasNewKind<U extends Use, Earlier, Later> = U extends 'reading'
  ? Fits<KindOf<Later>, KindOf<Earlier>> extends true
    ? false
    : true
  : false;

type KindOf<T> = T extends string
  ? string
  : T extends number
    ? number
    : T extends boolean
      ? boolean
      : T extends Callable
        ? 'function'
        : T extends readonly unknown[]
          ? 'array'
          : T extends object
            ? 'object'
            : T;

type EachMember<
  U extends Use,
  Earlier,
  Later,
  Path extends string,
  Depth extends unknown[],
> = Earlier extends unknown
  ? Earlier extends object
    ? [Counterpart<Earlier, Later>] extends [never]
      ? `${U} ${Path}`
      : Inside<U, Earlier, Counterpart<Earlier, Later>, Path, Depth>
    : Fits<Earlier, Later> extends true
      ? never
      : U extends 'building'
        ? `${U} ${Path}`
        : never
  : never;

/** The member of a later union that corresponds to a member of an earlier one. */
type Counterpart<Earlier, Later, Like = OfSameKind<Earlier, Later>> = Or<
  WithSameKeys<Earlier, Like>,
  Or<WithAllKeys<Earlier, Like>, Like>
>;

type Or<First, Second> = [First] extends [never] ? Second : First;

type OfSameKind<Earlier, Later> = Later extends unknown
  ? Fits<KindOf<Later>, KindOf<Earlier>> extends false
    ? never
    : [Tag<Earlier> & Tag<Later>] extends [never]
      ? never
      : Later
  : never;

type WithAllKeys<Earlier, Later> = Later extends unknown
  ? keyof Earlier extends keyof Later
    ? Later
    : never
  : never;

type WithSameKeys<Earlier, Later> = Later extends unknown
  ? keyof Later extends keyof Earlier
    ? WithAllKeys<Earlier, Later>
    : never
  : never;

type Tag<T> = T extends { readonly kind: infer Kind }
  ? Kind
  : T extends { readonly type: infer Type }
    ? Type
    : unknown;

type Inside<U extends Use, Earlier, Later, Path extends string, Depth extends unknown[]> = [
  Earlier,
  Later,
] extends [(...args: infer A) => infer R, (...args: infer B) => infer S]
  ? Compare<U, R, S, `${Path}()`, Depth> | Arguments<Opposite<U>, A, B, Path, Depth>
  : [Earlier, Later] extends [Holding<infer A>, Holding<infer B>]
    ? Compare<U, A, B, `${Path}[]`, Depth>
    : Properties<U, Earlier, Later, Path, Depth>;

type Holding<T> = readonly T[] | Promise<T> | ReadonlySet<T> | ReadonlyMap<unknown, T>;

type Arguments<
  U extends Use,
  Earlier extends unknown[],
  Later extends unknown[],
  Path extends string,
  Depth extends unknown[],
> = Properties<
  U,
  Pick<Earlier, Index & keyof Earlier>,
  Pick<Later, Index & keyof Later>,
  `${Path}()`,
  Depth
>;

type Index = `${number}`;

type Properties<U extends Use, Earlier, Later, Path extends string, Depth extends unknown[]> =
  | {
      [Key in keyof Earlier & string]: Key extends keyof Later
        ? Compare<U, Earlier[Key], Later[Key], `${Path}.${Key}`, Depth>
        : `${U} ${Path}.${Key}`;
    }[keyof Earlier & string]
  | (U extends 'building'
      ? `building ${Path}.${Exclude<RequiredKeys<Later>, RequiredKeys<Earlier>>}`
      : never);

type RequiredKeys<T> = {
  [Key in keyof T & string]: object extends Pick<T, Key> ? never : Key;
}[keyof T & string];
