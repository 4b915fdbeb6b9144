/** What a stress scenario is: the default export of a file in `stress/`. */

export interface StressScenario<Options extends Readonly<Record<string, number | string>>> {
  readonly about: string;
  /** By name, with their defaults; `--name=value` on the command line. */
  readonly options: Options;
  run(options: Options): Promise<Result>;
}

export interface Report {
  /** Whether all that it claims held. */
  readonly ok: boolean;
  readonly lines: readonly string[];
}

export interface Result extends Report {
  /** How much it has run, in a unit of its own, such as scenes, faults or seconds. With nothing, it cannot pass. */
  readonly ran: number;
}

/** Lets the compiler check a scenario by the options that it names itself. */
export function stressScenario<Options extends Readonly<Record<string, number | string>>>(
  scenario: StressScenario<Options>,
): StressScenario<Options> {
  return scenario;
}

/** A Markdown table: the report can be copied into a document as it is. */
export function tableLines(
  head: readonly string[],
  rows: readonly (readonly (string | number)[])[],
): readonly string[] {
  const line = (cells: readonly (string | number)[]): string => `| ${cells.join(' | ')} |`;
  return [line(head), line(head.map(() => '---')), ...rows.map(line)];
}
