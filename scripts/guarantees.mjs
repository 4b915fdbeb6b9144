/** The report of `npm run test:property`: the titles of the properties that held, by topic. */

/** Each heading with the beginnings of its paths in `test/property`, in the order of the report. */
const topics = {
  Convergence: ['cluster/convergence', 'ordering/any-order', 'cluster/seeds', 'subscribers'],
  'Lamport times and conflicts': ['ordering/lamport-conflicts', 'ordering/lamport'],
  'Failure detection and recovery': [
    'cluster/sick-machines',
    'membership/suspicion',
    'ordering/refutation',
    'ordering/merged-failures',
    'membership/reconnect',
    'recovery',
  ],
  'Events, queries and keys': ['messages', 'ordering/fresh-cache'],
  'Services and health checks': ['catalogue', 'registry/view', 'checks', 'machines/check'],
  Membership: ['membership', 'machines', 'cluster', 'ordering'],
  'Streams and history': ['streams', 'journal', 'recorder'],
  Partitions: ['registry/partition'],
  'Look-ups and clients': ['clients', 'registry', 'coordinates'],
  Snapshots: ['snapshot'],
  'Formats and untrusted input': ['wire', 'rpc', 'dns', 'metrics'],
  Other: [''],
};

/** Tests whose titles differ only in a final parenthesis check one guarantee. */
const guaranteeOf = (title) => title.replace(/ \(.*\)$/, '');

/** Returns the lines of the report. A guarantee is left out if any of its tests has failed. */
export function guaranteesOf(passes, failures) {
  const broken = new Set(failures.map(({ name }) => guaranteeOf(name)));
  const unlisted = new Set(
    passes
      .filter(({ file, title }) => !broken.has(guaranteeOf(`${file} > ${title}`)))
      .toSorted((one, other) => one.file.localeCompare(other.file)),
  );
  return Object.entries(topics).flatMap(([heading, paths]) => {
    const lines = new Set();
    for (const path of paths) {
      for (const pass of unlisted) {
        if (!pass.file.startsWith(`test/property/${path}`)) continue;
        unlisted.delete(pass);
        lines.add(`  ✓ ${guaranteeOf(pass.title.replaceAll(' > ', ' '))}`);
      }
    }
    return lines.size === 0 ? [] : ['', heading, ...lines];
  });
}
