/** What is fuzzed: one decoder, or a few that belong together. */

export interface FuzzTarget {
  readonly name: string;
  /** What can be put into inputs: words and values that the decoder knows. */
  readonly dictionary: readonly Uint8Array[];
  /** Longer inputs are cut. */
  readonly bytesMax: number;
  /** Inputs to begin with: recorded ones mostly. */
  seeds(): readonly Uint8Array[];
  /** Reads one input. What it throws is a finding. */
  run(input: Uint8Array): void | Promise<void>;
}

/** Words of text as parts of a dictionary. */
export function words(...texts: readonly string[]): Uint8Array[] {
  return texts.map((text) => new TextEncoder().encode(text));
}

/** Says what is wrong with a decoder if `claim` does not hold. */
export function assertThat(claim: boolean, text: string): asserts claim {
  if (!claim) throw new Error(text);
}
