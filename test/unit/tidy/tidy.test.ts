/** Checks the rules for imports, and for what tracked files may contain. Each failure names the file and the line. */

import { posix } from 'node:path';
import { describe, expect, it } from 'vitest';
import { importsOf, trackedFiles, typeScriptFiles } from './tree.ts';
import type { SourceFile } from './tree.ts';

const sources = typeScriptFiles('src');
const tracked = trackedFiles();

/** Folders that group others. Each folder in a group is a layer of its own. */
const groupFolders = new Set(['clients', 'plugins', 'backends', 'ports', 'diagnostics']);
/** These folders are shared within their group, and belong to the layer `clients` or `backends`. */
const sharedInGroup = new Set([
  'routing',
  'balancing',
  'outliers',
  'liveness',
  'collections',
  'settings',
  'transport',
  'entries',
  'session',
]);

/** Each higher folder may import these. */
const foundation = ['utils', 'model', 'options'];
const protocol = ['coordinates', 'machines', 'catalogue', 'wire', 'core'];
const belowNode = [
  ...protocol,
  'system',
  'recorder',
  'journal',
  'snapshot',
  'seeds',
  'streams',
  'checks',
  'workers',
];

/**
 * The folders from the lowest to the highest, each with the lower folders that it may import beside the foundation.
 * `types:` allows type imports only.
 */
const layers: Readonly<Record<string, readonly string[]>> = {
  utils: [],
  model: ['utils'],
  options: ['utils', 'model'],
  coordinates: [],
  machines: [],
  catalogue: [],
  core: ['coordinates', 'machines', 'catalogue'],
  // The codec is an argument of the core, so the core defines its interface.
  wire: ['coordinates', 'types:core'],
  system: [],
  journal: ['core', 'catalogue'],
  recorder: ['core', 'wire'],
  snapshot: ['core', 'journal'],
  seeds: ['system'],
  checks: ['system', 'machines', 'wire', 'seeds', 'types:core'],
  workers: [...protocol, 'system', 'recorder', 'journal', 'snapshot', 'checks'],
  streams: ['machines', 'catalogue', 'core', 'journal'],
  node: belowNode,
  registry: [
    'system',
    'coordinates',
    'machines',
    'catalogue',
    'wire',
    'checks',
    'streams',
    'node',
    'types:core',
    'types:workers',
  ],
  index: [...belowNode, 'node', 'registry'],
  // The clients know only the registry's interface.
  clients: ['system', 'types:registry'],
  undici: ['system', 'clients', 'types:registry'],
  http: ['system', 'clients', 'types:registry'],
  grpc: ['system', 'clients', 'types:registry'],
  net: ['system', 'clients', 'types:registry'],
  fastify: ['system', 'node', 'clients', 'registry'],
  metrics: ['system', 'node', 'types:registry'],
  opentelemetry: ['system', 'node', 'metrics'],
  doctor: ['system', 'node', 'index', 'types:registry'],
  dns: ['system', 'node', 'registry'],
  ui: ['system', 'catalogue', 'types:coordinates', 'journal', 'node', 'registry'],
  'consul-http': [
    'system',
    'catalogue',
    'coordinates',
    'wire',
    'checks',
    'node',
    'registry',
    'dns',
    'metrics',
    'ui',
  ],
  rpc: [
    'doctor',
    'system',
    'journal',
    'types:coordinates',
    'wire',
    'streams',
    'node',
    'index',
    'types:registry',
  ],
  observer: ['system', 'types:coordinates', 'wire', 'streams', 'node', 'registry', 'rpc'],
  backends: ['system', 'wire', 'checks', 'node', 'registry', 'types:coordinates', 'core'],
  consul: ['checks', 'node', 'registry', 'backends'],
  etcd: ['system', 'checks', 'node', 'registry', 'backends'],
  zookeeper: ['system', 'checks', 'node', 'registry', 'backends'],
  mirror: [
    'system',
    'types:node',
    'types:rpc',
    'registry',
    'types:backends',
    'consul',
    'etcd',
    'zookeeper',
  ],
  agent: [
    'system',
    'catalogue',
    'coordinates',
    'streams',
    'seeds',
    'node',
    'index',
    'rpc',
    'types:doctor',
    'registry',
    'dns',
    'consul-http',
    'mirror',
  ],
  testing: [...belowNode, 'node', 'registry', 'index'],
};

/** Packages that the pure folders may use: they read no clock and know no host. */
const purePackages: Readonly<Record<string, readonly string[]>> = {
  utils: [],
  model: ['ipaddr.js'],
  options: [],
  machines: ['xstate'],
  coordinates: [],
  catalogue: [],
  core: [],
};

describe('the layers', () => {
  it('are all named, so that a new folder is placed on purpose', () => {
    const unplaced = sources.map(folderOf).filter((folder) => layers[folder] === undefined);
    expect([...new Set(unplaced)]).toEqual([]);
  });

  it('are in an order in which no folder may import a higher one, not even for a type', () => {
    const order = Object.keys(layers);
    const upwards = Object.entries(layers).flatMap(([folder, allowed], height) =>
      allowed
        .filter((target) => !order.slice(0, height).includes(target.replace('types:', '')))
        .map((target) => `${folder} may import ${target}`),
    );
    expect(upwards).toEqual([]);
  });

  it('keep the folders of a group together, so that the groups have an order too', () => {
    const topFolderOf = new Map(sources.map((file) => [folderOf(file), file.path.split('/')[1]]));
    const topFolders = Object.keys(layers)
      .map((folder) => topFolderOf.get(folder))
      .filter((folder, at, all) => folder !== all[at - 1]);
    expect(topFolders).toEqual([...new Set(topFolders)]);
  });

  it('import only the folders that they are allowed to', () => {
    const upwards = sources.flatMap((file) =>
      importsOf(file)
        .filter(({ from, isType }) => from.startsWith('.') && !mayImport(file, from, isType))
        .map(({ from }) => `${file.path} imports ${from}`),
    );
    expect(upwards).toEqual([]);
  });

  it('have no import cycle between files, not even for a type', () => {
    expect(circlesIn(sources)).toEqual([]);
  });

  it('keep the core, the machines and the model free of the modules of Node.js, and of packages that need them', () => {
    const impure = sources.flatMap((file) => {
      const allowed = purePackages[folderOf(file)];
      if (allowed === undefined) return [];
      return importsOf(file)
        .filter(({ from }) => !from.startsWith('.') && !allowed.includes(from))
        .map(({ from }) => `${file.path} imports ${from}`);
    });
    expect(impure).toEqual([]);
  });
});

describe('every source file', () => {
  it('imports files by their name with its extension', () => {
    const loose = sources.flatMap((file) =>
      importsOf(file)
        .filter(({ from }) => from.startsWith('.') && !from.endsWith('.ts'))
        .map(({ from }) => `${file.path} imports ${from}`),
    );
    expect(loose).toEqual([]);
  });
});

// Each pattern has one letter in brackets, so that this file does not match itself.
const forbidden: readonly { readonly what: string; readonly pattern: RegExp }[] = [
  { what: 'work left undone', pattern: /\b(?:[T]ODO|[F]IXME|[X]XX)\b/ },
  {
    what: 'a test that does not run, or keeps others from running',
    pattern: /\b(?:it|test|describe)\.(?:[s]kip|[o]nly|[t]odo)\b/,
  },
  {
    what: 'the host name of a registry',
    pattern: /[r]egistry\.(?:npmjs|yarnpkg)|[d]eb\.debian\.org|[n]pmmirror/,
  },
  {
    what: 'a path of one machine',
    pattern: /(?<![\w.])\/(?:[w]ork|[h]ome|[r]oot|[U]sers)\/[\w.-]/,
  },
];

describe('no file that is tracked', () => {
  it.each(forbidden)('holds $what', ({ pattern }) => {
    const found = tracked.flatMap(({ path, text }) =>
      text
        .split('\n')
        .map((line, index) => ({ line, place: `${path}:${index + 1}` }))
        .filter(({ line }) => pattern.test(line))
        .map(({ line, place }) => `${place}: ${line.trim().slice(0, 120)}`),
    );
    expect(found).toEqual([]);
  });
});

/** The ways from a file back to itself, one for each file at which a walk along the imports meets its own start. */
function circlesIn(files: readonly SourceFile[]): readonly string[] {
  const importedBy = new Map(
    files.map((file) => [
      file.path,
      importsOf(file)
        .filter(({ from }) => from.startsWith('.'))
        .map(({ from }) => posix.join(posix.dirname(file.path), from)),
    ]),
  );
  const circles: string[] = [];
  const done = new Set<string>();
  const visit = (path: string, way: readonly string[]): void => {
    const start = way.indexOf(path);
    if (start !== -1) circles.push([...way.slice(start), path].join(' → '));
    if (start !== -1 || done.has(path)) return;
    for (const next of importedBy.get(path) ?? []) visit(next, [...way, path]);
    done.add(path);
  };
  for (const { path } of files) visit(path, []);
  return circles;
}

function folderOf({ path }: SourceFile): string {
  const [, first = '', second = '', third] = path.split('/');
  return groupFolders.has(first) && third !== undefined && !sharedInGroup.has(second)
    ? second
    : first.replace(/\.ts$/, '');
}

function mayImport(file: SourceFile, from: string, isType: boolean): boolean {
  const target = folderOf({ path: posix.join(posix.dirname(file.path), from), text: '' });
  const folder = folderOf(file);
  const allowed = new Set([
    ...(foundation.includes(folder) ? [] : foundation),
    ...(layers[folder] ?? []),
  ]);
  return target === folder || allowed.has(target) || (isType && allowed.has(`types:${target}`));
}
