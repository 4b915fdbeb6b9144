/** Names an option in a message as the reader has to write it: an agent's operator knows only configuration keys. */

export interface OptionNaming {
  /** The names by which messages call the options, if not those of the API. An agent gives its configuration keys. */
  readonly optionNames?: Readonly<Record<string, string>> | undefined;
}

export function optionName(option: string, { optionNames }: OptionNaming): string {
  return optionNames?.[option] ?? option;
}
