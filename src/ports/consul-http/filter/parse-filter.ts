/** Parses Consul's filter expressions, such as `Service.Meta.version == "1" and v1 in Service.Tags`. */

/** The operators of a filter. They have Consul's names, because the names appear in error messages. */
export type MatchOperator =
  'Equal' | 'Not Equal' | 'In' | 'Not In' | 'Matches' | 'Not Matches' | 'Is Empty' | 'Is Not Empty';

/** One comparison in a filter expression. With `Is Empty` and `Is Not Empty`, there is no value to compare with. */
export interface Match {
  readonly kind: 'match';
  readonly selector: readonly string[];
  readonly operator: MatchOperator;
  readonly value: string;
}

export type Expression =
  | Match
  | { readonly kind: 'not'; readonly operand: Expression }
  | { readonly kind: 'and' | 'or'; readonly operands: readonly Expression[] };

/** Maximum nesting depth of parentheses and negations. The limit prevents a stack overflow. */
const nestingMax = 64;

/** The operators that stand between a selector and a value. `a contains b` means `b in a`. */
const comparisons: readonly (readonly [RegExp, MatchOperator])[] = [
  [/\s*==\s*/y, 'Equal'],
  [/\s*!=\s*/y, 'Not Equal'],
  [/\s+contains\s+/y, 'In'],
  [/\s+not\s+contains\s+/y, 'Not In'],
  [/\s+matches\s+/y, 'Matches'],
  [/\s+not\s+matches\s+/y, 'Not Matches'],
];
const emptiness: readonly (readonly [RegExp, MatchOperator])[] = [
  [/\s+is\s+empty/y, 'Is Empty'],
  [/\s+is\s+not\s+empty/y, 'Is Not Empty'],
];
const memberships: readonly (readonly [RegExp, MatchOperator])[] = [
  [/\s+in\s+/y, 'In'],
  [/\s+not\s+in\s+/y, 'Not In'],
];

const identifier = /[a-z]\w*/iy;
const number = /-?(?:0|[1-9]\d*)(?:\.\d+)?/y;

/** @throws SyntaxError with the position of the error, in Consul's format. */
export function parseFilter(text: string): Expression {
  return new Parser(text).parse();
}

class Parser {
  readonly #text: string;
  #at = 0;
  /** The syntax error with the highest offset in the text. That error is usually the real cause of the failure. */
  #fault = { at: -1, reason: 'no match found, expected: a selector or a value' };

  constructor(text: string) {
    this.#text = text;
  }

  parse(): Expression {
    this.#take(/\s*/y);
    const expression = this.#or(0);
    this.#take(/\s*/y);
    if (expression !== undefined && this.#at === this.#text.length) return expression;
    if (expression !== undefined) this.#failed('no match found, expected: "and", "or" or the end');
    const { reason } = this.#fault;
    const at = Math.max(0, this.#fault.at);
    const before = this.#text.slice(0, at).split('\n');
    const column = (before.at(-1) ?? '').length + 1;
    throw new SyntaxError(`${before.length}:${column} (${at}): ${reason}`);
  }

  #or(depth: number): Expression | undefined {
    return this.#joined('or', /\s+or\s+/y, () =>
      this.#joined('and', /\s+and\s+/y, () => this.#not(depth)),
    );
  }

  /** Parses one or more operands that are joined by the same operator. */
  #joined(
    kind: 'and' | 'or',
    operator: RegExp,
    next: () => Expression | undefined,
  ): Expression | undefined {
    const first = next();
    if (first === undefined) return undefined;
    const operands = [first];
    for (;;) {
      const before = this.#at;
      const operand = this.#take(operator) === undefined ? undefined : next();
      if (operand === undefined) {
        if (this.#at > before) this.#failed('no match found, expected: a selector or a value');
        this.#at = before;
        return operands.length === 1 ? first : { kind, operands };
      }
      operands.push(operand);
    }
  }

  #not(depth: number): Expression | undefined {
    if (depth > nestingMax) {
      throw new SyntaxError(`More than ${nestingMax} parentheses inside each other`);
    }
    const before = this.#at;
    if (this.#take(/not\s+/y) !== undefined) {
      const operand = this.#not(depth + 1);
      if (operand !== undefined) return { kind: 'not', operand };
      // Backtrack, because this `not` might be a value instead of an operator. An example is the filter `not in Tags`.
      this.#at = before;
    }
    return this.#grouped(depth) ?? this.#match();
  }

  #grouped(depth: number): Expression | undefined {
    const before = this.#at;
    if (this.#take(/\(\s*/y) === undefined) return undefined;
    const expression = this.#or(depth + 1);
    if (expression !== undefined) {
      if (this.#take(/\s*\)/y) !== undefined) return expression;
      this.#failed('rule "grouping": Unmatched parentheses');
    }
    this.#at = before;
    return undefined;
  }

  #match(): Expression | undefined {
    const before = this.#at;
    const selector = this.#selector();
    if (selector !== undefined) {
      const comparison = this.#operator(comparisons);
      const value = comparison === undefined ? undefined : this.#value();
      if (comparison !== undefined && value !== undefined) {
        return { kind: 'match', selector, operator: comparison, value };
      }
      if (comparison !== undefined) this.#failed('no match found, expected: a value');
      const operator = comparison === undefined ? this.#operator(emptiness) : undefined;
      if (operator !== undefined) return { kind: 'match', selector, operator, value: '' };
      this.#at = before;
    }
    const value = this.#value();
    const membership = value === undefined ? undefined : this.#operator(memberships);
    if (value !== undefined && membership !== undefined) {
      const container = this.#selector();
      if (container !== undefined) {
        return { kind: 'match', selector: container, operator: membership, value };
      }
      this.#failed('rule "match": Invalid selector');
    } else if (value !== undefined) this.#failed('no match found, expected: an operator');
    this.#at = before;
    return undefined;
  }

  #operator(operators: readonly (readonly [RegExp, MatchOperator])[]): MatchOperator | undefined {
    return operators.find(([pattern]) => this.#take(pattern) !== undefined)?.[1];
  }

  /** Parses a selector, such as `Service.Meta.version` or `Service.Meta["version"]`. */
  #selector(): readonly string[] | undefined {
    const first = this.#take(identifier);
    if (first === undefined) return undefined;
    const selector = [first];
    for (;;) {
      const before = this.#at;
      const part = this.#take(/\./y) === undefined ? this.#index() : this.#take(identifier);
      if (part === undefined) {
        this.#at = before;
        return selector;
      }
      selector.push(part);
    }
  }

  #index(): string | undefined {
    if (this.#take(/\[\s*/y) === undefined) return undefined;
    const key = this.#string();
    if (key === undefined) this.#failed('rule "index": Invalid index');
    else if (this.#take(/\s*\]/y) !== undefined) return key;
    else this.#failed('rule "index": Unclosed index expression');
    return undefined;
  }

  #value(): string | undefined {
    const selector = this.#selector();
    if (selector !== undefined) return selector.join('.');
    const before = this.#at;
    const digits = this.#take(number);
    if (digits === undefined) return this.#string();
    if (/^(?:[\s)]|$)/.test(this.#text.slice(this.#at))) return digits;
    this.#failed('rule "number": Invalid number literal');
    this.#at = before;
    return undefined;
  }

  /** Reads a string in double quotes, which may contain escapes, or a raw string in backticks. */
  #string(): string | undefined {
    const raw = this.#take(/`[^`]*`/y);
    if (raw !== undefined) return raw.slice(1, -1).replaceAll('\r', '');
    const before = this.#at;
    const quoted = this.#take(/"[^"]*"/y);
    if (quoted === undefined) {
      const isOpen = /["`]/.test(this.#text[this.#at] ?? '');
      if (isOpen) this.#failed('rule "string": Unterminated string literal');
      return undefined;
    }
    const text = unescaped(quoted.slice(1, -1));
    if (text !== undefined) return text;
    this.#at = before;
    this.#failed('rule "string": invalid syntax');
    return undefined;
  }

  #take(pattern: RegExp): string | undefined {
    pattern.lastIndex = this.#at;
    const found = pattern.exec(this.#text)?.[0];
    this.#at += found?.length ?? 0;
    return found;
  }

  #failed(reason: string): void {
    if (this.#at > this.#fault.at) this.#fault = { at: this.#at, reason };
  }
}

const escapes: Readonly<Record<string, string | undefined>> = {
  a: '\u0007',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
  '\\': '\\',
};

/** Resolves escape sequences as Go does. Returns `undefined` if the text has an invalid escape sequence. */
function unescaped(text: string): string | undefined {
  let isValid = !text.includes('\n');
  const result = text.replaceAll(
    /\\(?:x([\da-f]{2})|u([\da-f]{4})|U([\da-f]{8})|([0-7]{3})|(.?))/gi,
    (whole, ...groups: (string | undefined)[]) => {
      const [short, middle, long, octal, letter = ''] = groups;
      const hex = short ?? middle ?? long;
      const code = hex === undefined ? Number.parseInt(octal ?? '', 8) : Number.parseInt(hex, 16);
      const character = code <= 0x10ffff ? String.fromCodePoint(code) : escapes[letter];
      if (character === undefined) isValid = false;
      return character ?? whole;
    },
  );
  return isValid ? result : undefined;
}
