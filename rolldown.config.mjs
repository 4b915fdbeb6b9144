/**
 * Makes what is published of `src` and the packages that it uses: a few files, for Node takes
 * longer to find and link some hundred small ones than to run them. Why, and what it costs:
 * docs/internals/adr/0012-a-few-files.md.
 *
 * Reconsider if Node loads many modules as fast as one, or if users miss `instanceof Observable`:
 * RxJS as an import costs some 10 MB in a program without other CommonJS packages.
 */

import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { builtinModules } from 'node:module';
import { basename } from 'node:path';
import { fileURLToPath } from 'node:url';
import { defineConfig, rolldown } from 'rolldown';
import { esmExternalRequirePlugin } from 'rolldown/plugins';

const sources = (...names) => Object.fromEntries(names.map((name) => [name, `./src/${name}.ts`]));
const inPackage = (path) => fileURLToPath(new URL(path, import.meta.url));
const packaged = (path) => inPackage(`node_modules/${path}`);

/** Node's own modules, which CommonJS packages inside `require`: imported, so that users' bundlers see them. */
const builtins = esmExternalRequirePlugin({
  external: builtinModules.flatMap((name) => [name, `node:${name}`]),
});

/** These modules of Node take long to load, and many runs never use them. */
const seldomBuiltins =
  /(?<== )require\("node:(?:child_process|crypto|dns\/promises|fs\/promises|module|v8)"\)/g;

/** Loads them at their first use. */
const lazyBuiltins = {
  name: 'lazy-builtins',
  renderChunk: (code) =>
    code.replaceAll(
      seldomBuiltins,
      'new Proxy(Object.create(null), { get: (kept, key) => (kept[key] ??= $&[key]) })',
    ),
};

/** Piscina looks for its side of the thread by name. */
const piscinaWorker = {
  name: 'piscina-worker',
  transform: {
    filter: { id: /piscina\/dist\/index\.js$/ },
    handler: (code) => code.replace("'worker.js'", "'worker.cjs'"),
  },
};

/** Without indentation; names stay, for stack traces. */
const dense = { compress: false, mangle: false, codegen: { removeWhitespace: true } };

/** What is seldom loaded is a file of its own, for all entries. Their folder is that of the chunks which import it. */
const seldom = {
  name: 'seldom',
  resolveId: {
    filter: { id: /\/(?:one-file|page-files)\.ts$/ },
    handler: (id, importer) =>
      importer === undefined ? null : { id: `./${basename(id, '.ts')}.js`, external: 'relative' },
  },
};

/** Pino's transports run in threads from files of its own. They are never used, so their library is left out. */
const withoutTransports = {
  name: 'without-transports',
  load: {
    filter: { id: /node_modules\/thread-stream\/index\.js$/ },
    handler: () => 'module.exports = {};',
  },
};

/** Packages whose code is inside, by their folder. */
const inside = new Map();

/** Their licences want to be passed on with them. */
const licences = {
  name: 'licences',
  generateBundle(_, files) {
    const modules = Object.values(files).flatMap((file) => file.moduleIds ?? []);
    for (const id of modules) {
      const folder = /^.*\/node_modules\/(?:@[^/]+\/)?[^/]+/.exec(id)?.[0];
      if (folder !== undefined) inside.set(folder, licenceOf(folder));
    }
  },
  writeBundle() {
    const byFolder = [...inside.keys()].toSorted((a, b) => a.localeCompare(b));
    const text = byFolder.map((folder) => inside.get(folder)).join(`\n${'-'.repeat(80)}\n\n`);
    writeFileSync(inPackage('dist/THIRD-PARTY-LICENSES.txt'), text);
  },
};

function licenceOf(folder) {
  const { name, version, license } = JSON.parse(readFileSync(`${folder}/package.json`, 'utf8'));
  const file = readdirSync(folder).find((each) => /^licen[cs]e/i.test(each));
  const text = file === undefined ? '' : `\n${readFileSync(`${folder}/${file}`, 'utf8').trim()}\n`;
  return `${name} ${version}: ${license}\n${text}`;
}

/** Puts the script of the thread, with all that it imports, where `src` has a place for it. */
const threadText = {
  name: 'thread-text',
  load: {
    filter: { id: /workers\/thread-text\.ts$/ },
    async handler() {
      const script = await rolldown({
        input: './src/workers/text-thread.ts',
        platform: 'node',
        plugins: [licences],
      });
      const { output } = await script.generate({
        format: 'cjs',
        codeSplitting: false,
        minify: dense,
        comments: { legal: true, annotation: false, jsdoc: false },
      });
      await script.close();
      return `export const threadText = ${JSON.stringify(output[0].code)};`;
    },
  },
};

/** Puts the page for people, with the packages that it uses, where `src` has a place for it. */
const pageFiles = {
  name: 'page-files',
  load: {
    filter: { id: /ui\/page-files\.ts$/ },
    async handler() {
      const page = await rolldown({
        input: './ui/main.tsx',
        platform: 'browser',
        plugins: [licences],
      });
      const { output } = await page.generate({
        codeSplitting: false,
        minify: true,
        comments: { legal: true, annotation: false, jsdoc: false },
      });
      await page.close();
      const text = (name) => readFileSync(inPackage(`ui/${name}`), 'utf8').replaceAll(/^ +/gm, '');
      const files = {
        'index.html': { type: 'text/html; charset=utf-8', text: text('index.html') },
        'style.css': { type: 'text/css; charset=utf-8', text: text('style.css') },
        'icon.svg': { type: 'image/svg+xml', text: text('icon.svg') },
        'page.js': { type: 'text/javascript; charset=utf-8', text: output[0].code },
      };
      return `export const pageFiles = ${JSON.stringify(files)};`;
    },
  },
};

/** What CommonJS packages inside have and ES modules have not. */
const define = { __dirname: 'import.meta.dirname', 'require.main': 'process.mainModule' };

/** One file for each entry, one for what several of them share, and one for each part that is loaded late. */
function bundle(input, { external = [], prefix = '', minify = 'dce-only', plugins = [] } = {}) {
  return {
    input,
    external,
    platform: 'node',
    plugins: [
      builtins,
      seldom,
      withoutTransports,
      piscinaWorker,
      threadText,
      pageFiles,
      licences,
      ...plugins,
    ],
    transform: { target: 'es2023', define },
    // As ES modules, of which only what is used comes along.
    resolve: { alias: { rxjs: packaged('rxjs/dist/esm/index.js') } },
    output: {
      dir: 'dist',
      entryFileNames: '[name].js',
      // Beside `folkmoot-thread.cjs`, which is looked for from there.
      chunkFileNames: `${prefix}[name].js`,
      codeSplitting: {
        groups: [
          // Most programs need no metrics and no other server, so these are files of their own.
          {
            name: 'shared',
            test: /^(?!.*\/src\/(?:diagnostics\/metrics\/|backends\/))/,
            minShareCount: 2,
            tags: ['$initial'],
          },
          {
            name: 'shared-backends',
            test: /\/src\/backends\/[^/]+$/,
            minShareCount: 2,
            tags: ['$initial'],
          },
          {
            name: 'shared-metrics',
            test: /\/src\/diagnostics\/metrics\//,
            minShareCount: 2,
            tags: ['$initial'],
          },
          { name: 'shared-late', minShareCount: 2 },
        ],
      },
      // Node keeps the text of what runs: in one byte a character if it is all ASCII.
      charset: 'ascii',
      minify,
      comments: { legal: true, annotation: false, jsdoc: false },
    },
  };
}

/**
 * For files that users neither import nor bundle. Node starts faster without its loader of ES modules, and
 * small CommonJS files cost so little that each part can load just what it uses.
 */
function commonJs(input, { prefix = '', extension = 'cjs', ...options }) {
  const { output, plugins, ...rest } = bundle(input, options);
  return {
    ...rest,
    plugins: [...plugins.filter((plugin) => plugin !== builtins), lazyBuiltins],
    transform: { target: 'es2023' },
    output: {
      ...output,
      format: 'cjs',
      strict: true,
      // A script that is run from cached code cannot call `import()`.
      dynamicImportInCjs: false,
      exports: 'named',
      entryFileNames: `[name].${extension}`,
      chunkFileNames: `${prefix}[name].cjs`,
      codeSplitting: true,
    },
  };
}

/** The command keeps its released name, which ends in `.js`, so its folder says that it is CommonJS. */
const commandFolder = {
  name: 'command-folder',
  buildStart() {
    this.emitFile({
      type: 'asset',
      fileName: 'agent/package.json',
      source: '{ "type": "commonjs" }\n',
    });
  },
};

/** The command always runs the engine in a thread, so it needs no second copy of it. */
const withoutInlineEngine = {
  name: 'without-inline-engine',
  load: { filter: { id: /workers\/inline-host\.ts$/ }, handler: () => 'export let startInline;' },
};

/** The entry `dist/NAME/index.js` of each of these folders in `src/GROUP`. */
const entriesIn = (group, ...names) =>
  Object.fromEntries(names.map((name) => [`${name}/index`, `./src/${group}/${name}/index.ts`]));

export default defineConfig([
  bundle(
    {
      ...sources('index', 'registry/index'),
      ...entriesIn('clients', 'fastify', 'grpc', 'http', 'undici'),
      ...entriesIn('backends', 'consul', 'etcd', 'zookeeper'),
      ...entriesIn('ports', 'consul-http', 'dns', 'observer', 'rpc'),
      ...entriesIn('diagnostics', 'metrics', 'opentelemetry'),
    },
    {
      external: ['@grpc/grpc-js', '@opentelemetry/api', 'fastify', 'undici'],
    },
  ),
  commonJs(
    { 'agent/main': './src/loader/command-entry.ts' },
    { extension: 'js', plugins: [commandFolder] },
  ),
  commonJs(
    { 'agent/command': './src/agent/main.ts' },
    { prefix: 'agent-', plugins: [withoutInlineEngine] },
  ),
  bundle(sources('testing/index', 'testing/fast-check'), {
    external: ['fast-check'],
    prefix: 'testing-',
    minify: dense,
  }),
  // Machines are for actors of the user's own XState.
  bundle(sources('machines/index'), { external: ['xstate'] }),
  commonJs({ 'folkmoot-thread': './src/loader/thread-entry.ts' }, {}),
  commonJs({ thread: './src/workers/folkmoot-thread.ts' }, { prefix: 'thread-' }),
  bundle({ 'one-file': './src/workers/one-file.ts' }, { minify: dense }),
  bundle({ 'page-files': './src/ports/ui/page-files.ts' }),
  commonJs({ worker: packaged('piscina/dist/worker.js') }, { external: ['@napi-rs/nice'] }),
]);
