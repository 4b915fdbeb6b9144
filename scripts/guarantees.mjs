/** The reports of `npm run test:property`: a summary that fits one screen, and the list of all guarantees that held. */

/** The lines that the command prints before it installs or builds anything. */
export const opening = [
  'Checking the properties, which takes a few minutes. The same seed draws the same',
  'cases. To draw others, run: FOLKMOOT_SEED=$RANDOM npm run test:property',
  '',
];

/** Each heading with the beginnings of its paths in `test/property`, in the order of the report. */
const topics = {
  Convergence: [
    'cluster/convergence',
    'cluster/schedules',
    'ordering/any-order',
    'cluster/seeds',
    'subscribers',
  ],
  'Lamport times and conflicts': ['ordering/lamport-conflicts', 'ordering/lamport'],
  'Failure detection and recovery': [
    'cluster/lost-machines',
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

/** Returns the topics with their guarantees and cases. A guarantee is left out if any of its tests has failed. */
function topicsOf(passes, failures) {
  const broken = new Set(failures.map(({ name }) => guaranteeOf(name)));
  const unlisted = new Set(
    passes
      .filter(({ file, title }) => !broken.has(guaranteeOf(`${file} > ${title}`)))
      .toSorted((one, other) => one.file.localeCompare(other.file)),
  );
  return Object.entries(topics).flatMap(([heading, paths]) => {
    const guarantees = new Set();
    let cases = 0;
    for (const path of paths) {
      for (const pass of unlisted) {
        if (!pass.file.startsWith(`test/property/${path}`)) continue;
        unlisted.delete(pass);
        guarantees.add(guaranteeOf(pass.title.replaceAll(' > ', ' ')));
        cases += pass.cases ?? 0;
      }
    }
    return guarantees.size === 0 ? [] : [{ heading, guarantees: [...guarantees], cases }];
  });
}

/** Returns the lines of the whole list. */
export function guaranteesOf(passes, failures) {
  return topicsOf(passes, failures).flatMap(({ heading, guarantees }) => [
    '',
    heading,
    ...guarantees.map((guarantee) => `  ✓ ${guarantee}`),
  ]);
}

/** Returns the lines of the summary. `skipReasons` has one entry for each skipped test. */
export function summaryOf({ passes, failures, skipReasons, listFile }) {
  const rows = topicsOf(passes, failures).map(({ heading, guarantees, cases }) => [
    heading,
    guarantees.length,
    cases,
  ]);
  const sum = (column) => rows.reduce((total, row) => total + row[column], 0);
  const seed = passes.find((pass) => pass.seed !== undefined)?.seed;
  const skips = [...new Set(skipReasons)].map(
    (reason) => `${skipReasons.filter((other) => other === reason).length} (${reason})`,
  );
  return [
    ...[['Topic', 'Guarantees held', 'Cases tried'], ...rows, ['Total', sum(1), sum(2)]].map(rowOf),
    '',
    'Tests of the same guarantee, such as one for each client, count once here.',
    ...(seed === undefined
      ? []
      : [`Seed: ${seed}. FOLKMOOT_SEED draws other cases, and FOLKMOOT_CASES more.`]),
    `All guarantees: ${listFile}`,
    ...(skips.length === 0 ? [] : [`Skipped: ${skips.join(', ')}`]),
  ];
}

function rowOf([heading, ...figures]) {
  return (
    heading.padEnd(32) + figures.map((figure) => figure.toLocaleString('en').padStart(16)).join('')
  );
}
