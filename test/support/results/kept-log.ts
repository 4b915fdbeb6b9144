/** A logger that keeps its warnings. */

export function keptWarnings() {
  const warnings: Record<string, unknown>[] = [];
  const ignore = () => undefined;
  const warn = (fields: object, text: string) => void warnings.push({ ...fields, text });
  return { warnings, logger: { debug: ignore, info: ignore, warn, error: warn } };
}
