/** Sends and receives length-prefixed messages on a Unix socket. */

import { once } from 'node:events';
import { lstatSync } from 'node:fs';
import { connect } from 'node:net';
import type { Socket } from 'node:net';

import { inNextTurn } from '../../system/tasks/next-turn.ts';
import { unpooled } from '../../system/unpooled.ts';
import { optionError } from '../../options/option-error.ts';
import { PortCodec } from '../channel/port-codec.ts';

const lengthBytes = 4;

/** Maximum size of one message. The largest messages hold all members or all services. */
const messageBytesMax = 256 * 1024 * 1024;

export class MessageSocket<In, Out> {
  readonly #socket: Socket;
  readonly #reader = new PortCodec<In>();
  readonly #writer = new PortCodec<Out>();
  /** The length of the next message, or `undefined` until its length prefix has been read. */
  #length: number | undefined;

  /** Passes each message to `receive`. If an invalid message arrives, the socket is closed. */
  constructor(socket: Socket, receive: (message: In) => void) {
    this.#socket = socket;
    // Ignore errors, because a `close` event always follows.
    socket.on('error', () => undefined);
    ignoreFailedWrites(socket);
    socket.on('readable', () => this.#drain(receive));
  }

  send(message: Out): void {
    if (!this.#socket.writable) return;
    const bytes = this.#writer.encode(message);
    const length = Buffer.allocUnsafe(lengthBytes);
    length.writeUInt32BE(bytes.length);
    // The messages for a blocked process wait here.
    this.#socket.write(unpooled(Buffer.concat([length, bytes])));
  }

  #drain(receive: (message: In) => void): void {
    try {
      for (let next = this.#read(); next !== undefined; next = this.#read()) receive(next);
    } catch (error) {
      // `receive` threw, but the program might keep running. Schedule another read, because the `readable` event does
      // not fire again for messages that are already buffered.
      inNextTurn(() => this.#drain(receive));
      throw error;
    }
  }

  #read(): In | undefined {
    const socket = this.#socket;
    if (socket.destroyed) return undefined;
    try {
      this.#length ??= (socket.read(lengthBytes) as Buffer | null)?.readUInt32BE();
      if (this.#length === undefined) return undefined;
      if (this.#length === 0 || this.#length > messageBytesMax) throw new RangeError('no message');
      const bytes = socket.read(this.#length) as Buffer | null;
      if (bytes === null) return undefined;
      this.#length = undefined;
      const message = this.#reader.decode(bytes);
      if (typeof message === 'object' && message !== null) return message;
    } catch {
      // The other process died in the middle of a message, or is not a Folkmoot process.
    }
    socket.destroy();
    return undefined;
  }
}

/**
 * A write fails when the peer has ended, and Node.js would then destroy the socket. But a process that was blocked has
 * not yet read the peer's last messages, and needs them to take over. The socket closes once they are read.
 */
function ignoreFailedWrites(socket: Socket): void {
  const [write, writev] = [socket._write.bind(socket), socket._writev?.bind(socket)];
  socket._write = (chunk, encoding, done) => write(chunk, encoding, () => done());
  if (writev) socket._writev = (chunks, done) => writev(chunks, () => done());
}

/**
 * Connects to the primary (the process that runs the engine). Returns `undefined` if there is no primary.
 *
 * @throws FolkmootError `ERR_OPTION` if the file at `path` is not a socket that belongs to this user.
 */
export async function connectToPrimary(path: string): Promise<Socket | undefined> {
  const found = lstatSync(path, { throwIfNoEntry: false });
  if (found === undefined) return undefined;
  // Refuse another user's socket, because this process trusts the keys and addresses that arrive on the socket.
  if (!found.isSocket() || found.uid !== process.geteuid?.()) {
    throw optionError(
      'sharedSocket',
      path,
      'What is there is no socket of this user: give another path.',
    );
  }
  const socket = connect(path);
  try {
    await once(socket, 'connect');
    return socket;
  } catch {
    return undefined;
  }
}
