/**
 * A real file system on a loop device, which can lose power. It is mounted in a namespace of its own, so the mount and
 * the device go with the last process that uses them, even if the test runner is killed.
 */

import assert from 'node:assert/strict';
import { execFile, spawnSync } from 'node:child_process';
import { appendFileSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { Child } from '../../support/processes/child.ts';
import type { Resources } from '../../support/processes/resources.ts';
import { findProgram } from '../../support/machine/programs.ts';
import { makeFolder, removeFolder } from '../../support/machine/temporary-folder.ts';
import { waitFor } from '../../support/results/wait-for.ts';

const fileSystems = {
  // Without these options, ext4 commits every 5 s and flushes a renamed file, which would hide a missing sync.
  ext4: { size: '96M', format: ['-b', '4096'], options: 'loop,commit=600,noauto_da_alloc' },
  xfs: { size: '320M', format: [], options: 'loop' },
};

export type FileSystem = keyof typeof fileSystems;

/**
 * Calls FS_IOC_SHUTDOWN without a flush, as `xfs_io -x -c shutdown` does. That would stop the machine's own file system
 * too, so it refuses a folder that is not on the loop device of the given image.
 */
const shutDown = String.raw`
  my ($path, $image) = @ARGV;
  open(my $folder, '<', $path) or die "$path: $!";
  my $device = (stat $folder)[0];
  my ($major, $minor) = (($device >> 8) & 0xfff, ($device & 0xff) | (($device >> 12) & 0xfff00));
  open(my $backing, '<', "/sys/dev/block/$major:$minor/loop/backing_file") or die "$path is on no loop device";
  <$backing> eq "$image\n" or die "$path is not on $image";
  ioctl($folder, 0x8004587d, my $how = pack('L', 2)) or die $!;
`;

/** The /dev of a container lacks the loop devices that the kernel adds later. Elsewhere, this mount is there already. */
const showNewDevices = 'mount -t devtmpfs none /dev 2> /dev/null';

/** Whether this is root, with mount namespaces, a free loop device and the programs for that file system. */
export function canCutPower(fileSystem: FileSystem): boolean {
  const [losetup, ...others] = ['losetup', 'perl', `mkfs.${fileSystem}`].map(findProgram);
  if (losetup === undefined || others.includes(undefined)) return false;
  const probe = `${showNewDevices}; test -b "$("$0" --find)"`;
  return spawnSync('unshare', ['--mount', 'sh', '-c', probe, losetup]).status === 0;
}

/** Adds `count` disks to `resources`, and proves for each that a cut keeps a synced write and loses an unsynced one. */
export async function makeDisks(
  resources: Resources,
  count: number,
  type: FileSystem,
): Promise<Disk[]> {
  const disks = Array.from({ length: count }, () => resources.add(new Disk(type)));
  for (const disk of disks) {
    await disk.format();
    await disk.writeSynced('control', 'synced');
    appendFileSync(disk.outside('control'), ' and not synced');
    await cutPower([disk], []);
    assert.equal(disk.read('control').replaceAll('\0', ''), 'synced', 'a cut loses the unsynced');
    rmSync(disk.outside('control'));
  }
  return disks;
}

/** Freezes the processes, drops what the disks have not stored, kills the processes, and mounts the disks again. */
export async function cutPower(disks: readonly Disk[], children: readonly Child[]): Promise<void> {
  for (const child of children) child.signal('SIGSTOP');
  await Promise.all(disks.map((disk) => disk.shutDown()));
  await Promise.all(children.map((child) => child.kill()));
  await Promise.all(disks.map((disk) => disk.remount()));
}

export class Disk implements AsyncDisposable {
  readonly #type: FileSystem;
  readonly #folder = makeFolder();
  // An image that is mounted below the file system that holds it keeps its loop device for ever. So the two are siblings.
  readonly #image = join(this.#folder, 'memory', 'image');
  readonly #mountPoint = join(this.#folder, 'disk');
  readonly #holder: Child;

  constructor(type: FileSystem) {
    this.#type = type;
    const hold = 'cd "$0" && mkdir memory disk && mount -t tmpfs none memory && echo held';
    const args = [
      '--mount',
      'sh',
      '-c',
      `${showNewDevices}; ${hold} && exec sleep infinity`,
      this.#folder,
    ];
    this.#holder = new Child({ command: 'unshare', args });
  }

  /** Put before a command that uses the disk. */
  get prefix(): readonly string[] {
    return ['nsenter', `--target=${this.#holder.process.pid}`, '--mount'];
  }

  /** The path of a file for such a command. */
  inside(name: string): string {
    return join(this.#mountPoint, name);
  }

  /** The path of a file for this process. */
  outside(name: string): string {
    return `/proc/${this.#holder.process.pid}/root${this.inside(name)}`;
  }

  /** A missing file counts as empty. */
  read(name: string): string {
    return existsSync(this.outside(name)) ? readFileSync(this.outside(name), 'utf8') : '';
  }

  async writeSynced(name: string, text: string): Promise<void> {
    writeFileSync(this.outside(name), text);
    await this.#run('sync', '--file-system', this.inside(name));
  }

  /** Some file systems keep the new size of a file, but only a part of the last write. */
  tear(name: string, part: string, zeros: number): void {
    if (existsSync(this.outside(name)))
      appendFileSync(this.outside(name), part + '\0'.repeat(zeros));
  }

  async format(): Promise<void> {
    const { size, format } = fileSystems[this.#type];
    await waitFor(() => (assert.equal(this.#holder.text(), 'held'), true));
    await this.#run('truncate', `--size=${size}`, this.#image);
    await this.#run(findProgram(`mkfs.${this.#type}`) as string, '-q', ...format, this.#image);
    await this.#mount();
  }

  async shutDown(): Promise<void> {
    await this.#run('perl', '-e', shutDown, this.#mountPoint, this.#image);
  }

  async remount(): Promise<void> {
    // A child of a killed process, such as `flock`, can keep it busy for a moment.
    await waitFor(() => this.#run('umount', this.#mountPoint));
    await this.#mount();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#holder.kill();
    await removeFolder(this.#folder);
  }

  async #mount(): Promise<void> {
    const { options } = fileSystems[this.#type];
    await this.#run('mount', '-t', this.#type, '-o', options, this.#image, this.#mountPoint);
  }

  #run(...command: readonly string[]): Promise<object> {
    const [nsenter = '', ...flags] = this.prefix;
    return promisify(execFile)(nsenter, [...flags, ...command]);
  }
}
