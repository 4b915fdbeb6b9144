/** The names of Serf's internal queries (`_serf_…`). */

const prefix = '_serf_';

export const internalQueries = {
  ping: `${prefix}ping`,
  conflict: `${prefix}conflict`,
  installKey: `${prefix}install-key`,
  useKey: `${prefix}use-key`,
  removeKey: `${prefix}remove-key`,
  listKeys: `${prefix}list-keys`,
} as const;

/** Whether a query name is reserved for internal queries. */
export function isInternalQuery(name: string): boolean {
  return name.startsWith(prefix);
}
