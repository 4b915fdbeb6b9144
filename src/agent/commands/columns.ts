/** Lays out text in columns as Serf does: two spaces separate the columns, and the last column is not padded. */

const gap = '  ';

/** A function that styles a table cell. It must not change the cell's visible width. */
export type Paint = (cell: string, column: number, row: number) => string;

/** Joins the rows into lines, without a final newline. Widths are counted in characters. */
export function columns(
  rows: readonly (readonly string[])[],
  paint: Paint = (cell) => cell,
): string {
  const widths: number[] = [];
  for (const row of rows) {
    for (const [index, cell] of row.entries()) {
      widths[index] = Math.max(widths[index] ?? 0, length(cell));
    }
  }
  const lines = rows.map((row, at) => {
    const cells = row.map((cell, column) => {
      const painted = paint(cell, column, at);
      return column === row.length - 1 ? painted : painted + blanks(widths[column], cell);
    });
    return cells.join(gap);
  });
  return lines.join('\n').trim();
}

function blanks(width = 0, cell: string): string {
  return ' '.repeat(width - length(cell));
}

function length(text: string): number {
  let count = 0;
  for (const _ of text) count += 1;
  return count;
}
