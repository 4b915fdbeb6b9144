/**
 * The disk operations that a snapshot needs. The interface is small, so that tests can simulate a full, broken or
 * blocked disk.
 */

/** An open file. The handle stays usable even if another file is renamed to the same path. */
export interface DiskFile {
  /** The file descriptor, if the file is a real one. */
  readonly descriptor?: number;
  /** Reads at `position`, and returns the number of bytes read. Returns 0 only at the end of the file. */
  read(buffer: Uint8Array, position: number): Promise<number>;
  /** Appends all bytes. If this fails, some of the bytes may already have been written. */
  append(bytes: Uint8Array): Promise<void>;
  /** Truncates the file to its first `bytes` bytes. */
  truncate(bytes: number): Promise<void>;
  /** Resolves when all data is on the disk. The data then survives a power failure. */
  sync(): Promise<void>;
  identity(): Promise<FileIdentity>;
  close(): Promise<void>;
}

/** A file's identity and permissions. The identity stays the same when the file is renamed. */
export interface FileIdentity {
  readonly id: string;
  readonly mode: number;
}

export interface Disk {
  /** Returns the target of `path` if it is a symbolic link, and otherwise `path` itself. */
  resolve(path: string): Promise<string>;
  /** Opens a file for reading and appending, and creates it with `mode` if it does not exist. */
  open(path: string, mode: number): Promise<DiskFile>;
  /** Creates an empty file with `mode`, replacing any existing one, and opens it for appending. */
  create(path: string, mode: number): Promise<DiskFile>;
  /** The identity of the file at `path`; `undefined` if there is none. */
  identity(path: string): Promise<FileIdentity | undefined>;
  /** Renames a file atomically, replacing an existing one. */
  rename(from: string, to: string): Promise<void>;
  /** Removes a file; succeeds if there is none. */
  remove(path: string): Promise<void>;
  /** Makes a {@link Disk.rename} survive a power failure. */
  syncFolderOf(path: string): Promise<void>;
}
