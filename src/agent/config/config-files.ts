/** Reads configuration files and directories, in the order in which they were given. */

import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';

import { errorCode, errorMessage } from '../../utils/error-message.ts';
import { isEmptyJson } from '../../system/files/parse-json.ts';
import { loadTextFile } from '../../system/files/read-text.ts';
import { configError } from './config-error.ts';
import type { Warn } from './config-error.ts';
import type { ConfigSource } from './config-source.ts';
import { decodeConfig } from './decode-config.ts';

/** Maximum size of a configuration file. */
export const configFileBytesMax = 1024 * 1024;

/** Maximum number of configuration files. A folder with more files was probably given by mistake. */
export const configFilesMax = 1_024;

/** Maximum size of all configuration files together. */
export const configBytesMax = 32 * 1024 * 1024;

/**
 * Reads the given files. For a directory, reads its `*.json` files in lexical order, but no subdirectories. As in
 * Consul, an empty file has no settings, because template tools write such files. But a failed deploy leaves an empty
 * file too, so a file that is among the sources `before` keeps its settings.
 *
 * @throws FolkmootError `ERR_OPTION`, naming the path.
 */
export async function readConfigFiles(
  paths: readonly string[],
  warn: Warn = () => undefined,
  before: readonly ConfigSource[] = [],
): Promise<readonly ConfigSource[]> {
  const sources: ConfigSource[] = [];
  let bytes = 0;
  for (const path of paths) {
    for await (const file of filesAt(path)) {
      if (sources.length === configFilesMax) {
        throw configError(path, `there are more than ${configFilesMax} files of configuration.`);
      }
      const text = await reading(file, () => loadTextFile(file, configFileBytesMax));
      bytes += Buffer.byteLength(text);
      if (bytes > configBytesMax) {
        throw configError(path, `the configuration files have more than ${configBytesMax} bytes.`);
      }
      // `null` is what `jq` prints for a missing field.
      if (isEmptyJson(text) || text.trim() === 'null') {
        const { config = {} } = before.find(({ where }) => where === file) ?? {};
        warn(
          Object.keys(config).length === 0
            ? `${file} is empty, and is skipped. Restore its services or settings. If it has none, write {} into the file or remove it.`
            : `${file} is empty, so its previous settings stay. To drop them, write {} into the file or remove it.`,
        );
        sources.push({ where: file, config, isEmpty: true });
        continue;
      }
      // The agent cannot parse HCL. It accepts a file with an HCL extension only if the content is JSON.
      if (isHcl(file) && !/^\{/m.test(text.trimStart())) throw configError(file, hclRemedy(file));
      sources.push({ where: file, config: decodeConfig(text, file, warn) });
    }
  }
  return sources;
}

/** Searches the folders for files that look like configuration but are not read. Returns one warning per file. */
export async function overlookedFiles(paths: readonly string[]): Promise<readonly string[]> {
  const lines: string[] = [];
  for (const path of paths) {
    // Look for misnamed files that end in `.JSON`, `.jsonc`, `.json5` or `.json.txt`.
    const names = (await isFolder(path)) ? await reading(path, () => readdir(path)) : [];
    const present = new Set(names);
    for (const name of names.sort()) {
      const file = join(path, name);
      if (isHcl(name)) {
        // Do not warn about an HCL file that has already been converted to JSON.
        if (!present.has(jsonFor(name))) lines.push(`${file} is not read: ${hclRemedy(file)}`);
      } else if (/\.json(?:c|5|\.txt)?$/i.test(name) && !name.endsWith('.json')) {
        lines.push(`${file} is not read: of a directory only *.json is. Rename it.`);
      }
    }
  }
  return lines;
}

async function isFolder(path: string): Promise<boolean> {
  return (await reading(path, () => stat(path))).isDirectory();
}

async function* filesAt(path: string): AsyncGenerator<string> {
  if (await isFolder(path)) {
    const names = await reading(path, () => readdir(path));
    for (const name of names.filter((text) => text.endsWith('.json')).sort()) {
      const file = join(path, name);
      if (!(await isFolder(file))) yield file;
    }
  } else yield path;
}

function isHcl(file: string): boolean {
  return /\.hcl$/i.test(file);
}

function jsonFor(file: string): string {
  return file.replace(/\.hcl$/i, '.json');
}

function hclRemedy(file: string): string {
  return `Folkmoot reads JSON, not HCL. Write its services and checks in Consul's JSON form, by hand or with: hcl2json ${file} > ${jsonFor(file)}`;
}

async function reading<T>(path: string, read: () => T | Promise<T>): Promise<T> {
  try {
    return await read();
  } catch (cause) {
    throw configError(path, `it cannot be read: ${whyNot(cause)}`, cause);
  }
}

function whyNot(cause: unknown): string {
  const code = errorCode(cause) ?? '';
  if (code === 'ENOENT') return 'there is no such file or directory.';
  if (code === 'EACCES') return 'this user is not permitted to.';
  return errorMessage(cause);
}
