/** Bundles a program with the settings of docs/operations/PACKAGING.md. Arguments: the bundler, the program, the output. */

import { basename, dirname } from 'node:path';
import { promisify } from 'node:util';

const [name, input, file] = process.argv.slice(2);
const format = file.endsWith('.mjs') ? 'esm' : 'cjs';

const bundlers = {
  async esbuild() {
    const { build } = await import('esbuild');
    await build({ entryPoints: [input], outfile: file, format, bundle: true, platform: 'node' });
  },
  async rolldown() {
    const { build } = await import('rolldown');
    await build({ input, platform: 'node', output: { file, format, codeSplitting: false } });
  },
  async rollup() {
    const { rollup } = await import('rollup');
    const plugins = [];
    for (const plugin of ['node-resolve', 'commonjs', 'json'])
      plugins.push((await import(`@rollup/plugin-${plugin}`)).default());
    await (await rollup({ input, plugins })).write({ file, format, inlineDynamicImports: true });
  },
  async vite() {
    const { build } = await import('vite');
    const rolldownOptions = { output: { entryFileNames: basename(file) } };
    const how = { ssr: input, outDir: dirname(file), rolldownOptions };
    await build({ ssr: { noExternal: true }, build: how });
  },
  async webpack() {
    const { default: webpack } = await import('webpack');
    const isModule = format === 'esm';
    const stats = await promisify(webpack)({
      mode: 'production',
      target: 'node',
      entry: input,
      experiments: { outputModule: isModule },
      output: { path: dirname(file), filename: basename(file), module: isModule },
    });
    if (stats.hasErrors()) throw new Error(stats.toString('errors-only'));
  },
};

await bundlers[name]();
