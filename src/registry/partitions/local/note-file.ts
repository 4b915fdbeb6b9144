/** Keeps the note in a folder, and space for it: partitions move only if most disks can save it, also when they are full. */

import { randomBytes } from 'node:crypto';
import * as realFs from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';

import { existing } from '../../../system/files/replace-file.ts';
import { errorCode } from '../../../utils/error-message.ts';

/** What `openNote` returns. Give it to `own` as `noteFile`. */
export interface NoteFile {
  readonly path: string;
  readonly text: string | undefined;
  /** Pending while a full disk's note uses its reserve. `answer` waits for it, and so should other writes to the disk. */
  readonly lent: Promise<unknown> | undefined;
  save(text: string): Promise<void>;
}

/** The part of `node:fs/promises` that the note needs. */
export type NoteFs = Pick<typeof realFs, 'mkdir' | 'open' | 'readFile' | 'rename' | 'rm' | 'stat'>;

const reserveBytesMin = 64 * 1024;
const pieceBytes = 4 * 1024;

/** Creates the folder, and uses the files `note`, `note.new` and `reserve` in it. A test can give a simulated disk as `fs`. */
export async function openNote(folder: string, fs: NoteFs = realFs): Promise<NoteFile> {
  const [path, reserve] = [join(folder, 'note'), join(folder, 'reserve')];
  const write = async (name: string, flags: string, pieces: readonly Buffer[]): Promise<void> => {
    const handle = await fs.open(name, flags);
    const appended = Array.fromAsync(pieces, (piece) => handle.appendFile(piece));
    await appended.then(() => handle.sync()).finally(() => handle.close());
  };
  // Windows cannot sync a folder.
  const syncFolder = async (name: string) => process.platform === 'win32' || write(name, 'r', []);
  const replace = async (text: string): Promise<void> => {
    await write(`${path}.new`, 'w', [Buffer.from(text)]);
    await fs.rename(`${path}.new`, path);
    await syncFolder(folder);
    file.text = text;
  };
  // A small piece may fit where the whole does not. Zeros would take no space on some file systems.
  const fill = async (text: string): Promise<void> => {
    const { size } = await fs.stat(reserve).catch(() => ({ size: 0 }));
    const length = Math.ceil((Math.max(reserveBytesMin, 2 * text.length) - size) / pieceBytes);
    const pieces = Array.from({ length }, () => randomBytes(pieceBytes));
    // The note is saved even if this fails, and the next save tries again.
    if (length > 0) await write(reserve, 'a', pieces).catch(() => undefined);
  };
  const save = async (text: string): Promise<void> => {
    try {
      await replace(text).then(() => fill(text));
    } catch (error) {
      if (errorCode(error) !== 'ENOSPC' && errorCode(error) !== 'EDQUOT') throw error;
      const freed = fs.rm(reserve, { force: true });
      const saved = freed.then(() => replace(text).finally(() => fill(text)));
      file.lent = saved.catch(() => undefined);
      await saved;
    }
  };
  await fs.mkdir(folder, { recursive: true });
  await syncFolder(dirname(folder));
  // An earlier process may have died between the rename of its note and the sync.
  await syncFolder(folder);
  const text = await existing(fs.readFile(path, 'utf8'));
  const file = { path: resolve(path), text, lent: undefined as NoteFile['lent'], save };
  return file;
}
