/** The release of Folkmoot that this process runs. */

/**
 * The version in package.json; a test keeps the two equal. That file cannot be read instead: a bundled program lacks
 * it, and an upgrade replaces it while the old release still runs.
 */
export const release = '0.18.0';

/** The line that a node logs at its start. */
export function startLine(nodeVersion: string): string {
  return `Folkmoot ${release} on Node.js ${nodeVersion}`;
}
