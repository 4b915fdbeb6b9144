/** Files and directories of configuration, as they are found on the disk. */
// @module-tag io

import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';

import {
  configFileBytesMax,
  configFilesMax,
  overlookedFiles,
  readConfigFiles,
} from '../../../../src/agent/config/config-files.ts';
import { folderUntil } from '../../../support/machine/temporary-folder.ts';

let folder = '';

beforeEach(() => {
  folder = folderUntil(onTestFinished);
});

const put = async (name: string, values: unknown): Promise<string> => {
  const path = join(folder, name);
  await writeFile(path, JSON.stringify(values));
  return path;
};

describe('configuration on the disk', () => {
  // Go: TestReadConfigPaths_file
  it('is read from a single file', async () => {
    const path = await put('one.json', { node_name: 'bar' });
    expect(await readConfigFiles([path])).toEqual([{ where: path, config: { nodeName: 'bar' } }]);
  });

  it.each(['', '\uFEFF\r\n', '// Nothing for this host.\n'])(
    'skips the empty file %j with a warning',
    async (text) => {
      const empty = join(folder, 'a.json');
      await writeFile(empty, text);
      await put('b.json', { node_name: 'b' });
      const warnings: string[] = [];
      const sources = await readConfigFiles([folder], (warning) => warnings.push(warning));
      expect(sources.map(({ config }) => config)).toEqual([{}, { nodeName: 'b' }]);
      expect(warnings).toEqual([
        `${empty} is empty, and is skipped. Restore its services or settings. If it has none, write {} into the file or remove it.`,
      ]);
    },
  );

  // Go: TestReadConfigPaths_dir
  it('is read from the .json files of a directory, in lexical order and not below', async () => {
    await put('b.json', { node_name: 'b' });
    await put('a.json', { node_name: 'a' });
    await put('c.txt', { node_name: 'c' });
    await mkdir(join(folder, 'd.json'));
    await put('d.json/e.json', { node_name: 'e' });
    const sources = await readConfigFiles([folder]);
    expect(sources.map(({ config }) => config.nodeName)).toEqual(['a', 'b']);
  });

  it('causes a warning for a skipped file such as b.JSON or c.json.txt', async () => {
    await put('a.json', {});
    await put('b.JSON', {});
    await put('c.json.txt', {});
    await put('d.json.bak', {});
    const lines = await overlookedFiles([folder, join(folder, 'b.JSON')]);
    expect(lines).toEqual(
      ['b.JSON', 'c.json.txt'].map(
        (name) => `${join(folder, name)} is not read: of a directory only *.json is. Rename it.`,
      ),
    );
  });

  it('in HCL gets a message that says how to convert it, unless that is done', async () => {
    const [web, db] = [join(folder, 'web.hcl'), join(folder, 'db.hcl')];
    for (const path of [web, db]) await writeFile(path, 'service {\n  name = "web"\n}\n');
    await put('db.json', {});
    const remedy = `hcl2json ${web} > ${join(folder, 'web.json')}`;
    expect(await overlookedFiles([folder])).toEqual([expect.stringContaining(remedy)]);
    await expect(readConfigFiles([web])).rejects.toThrow(remedy);
  });

  it('is read in the order in which files and directories are named', async () => {
    await mkdir(join(folder, 'conf.d'));
    await put('conf.d/x.json', { node_name: 'x' });
    const [first, last] = [
      await put('z.json', { node_name: 'z' }),
      await put('a.json', { node_name: 'a' }),
    ];
    const sources = await readConfigFiles([first, join(folder, 'conf.d'), last]);
    expect(sources.map(({ config }) => config.nodeName)).toEqual(['z', 'x', 'a']);
  });

  // Go: TestReadConfigPaths_badPath
  it('that is not there is an error which names the path', async () => {
    const path = join(folder, 'missing.json');
    await expect(readConfigFiles([path])).rejects.toThrow(
      `${path}: it cannot be read: there is no such file or directory.`,
    );
  });

  it('that cannot be read says why', async () => {
    const path = join(await put('a.json', {}), 'b.json');
    await expect(readConfigFiles([path])).rejects.toThrow(/it cannot be read: ENOTDIR/);
  });

  it('is refused if it is too large or has too many files', async () => {
    const path = join(folder, 'large.json');
    await writeFile(path, ' '.repeat(configFileBytesMax + 1));
    await expect(readConfigFiles([path])).rejects.toThrow(/bytes, at most \d+ are read/);
    const small = await put('small.json', {});
    const many = Array.from({ length: configFilesMax + 1 }, () => small);
    await expect(readConfigFiles(many)).rejects.toThrow(/more than 1024 files/);
  });
});
