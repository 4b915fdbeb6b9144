/** Reads metrics in Prometheus's text format. */

/** The values by their names with labels, as they are written: `folkmoot_members{status="alive"}`. */
export function valuesIn(text: string): ReadonlyMap<string, number> {
  const lines = text.split('\n').filter((line) => line !== '' && !line.startsWith('#'));
  return new Map(
    lines.map((line) => {
      const end = line.lastIndexOf(' ');
      return [line.slice(0, end), Number(line.slice(end + 1).replace('Inf', 'Infinity'))];
    }),
  );
}

/** The names of the series that may only rise: counters and the parts of histograms. */
export function risingIn(text: string): readonly string[] {
  const types = new Map(
    [...text.matchAll(/^# TYPE (?<name>\S+) (?<type>\S+)$/gm)].map(({ groups }) => [
      groups?.['name'] ?? '',
      groups?.['type'],
    ]),
  );
  return [...valuesIn(text).keys()].filter((series) => {
    const name = series.replace(/\{.*/s, '');
    return types.get(name) === 'counter' || /_(?:bucket|sum|count)$/.test(name);
  });
}
