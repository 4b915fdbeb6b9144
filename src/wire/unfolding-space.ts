/**
 * Reuses the memory of decompressed messages. Many small messages that decompress to large ones would
 * otherwise fill the memory faster than it is garbage-collected.
 */

/** A weak reference, so that memory that is not reused soon is garbage-collected. */
let spare: WeakRef<Uint8Array> | undefined;

/** Takes the most recently recycled buffer, if it still exists. The buffer may have any size and contains old bytes. */
export function takeSpace(): Uint8Array | undefined {
  const space = spare?.deref();
  spare = undefined;
  return space;
}

/** Recycles the memory of `message`, which must not be used afterwards. */
export function leaveSpace(message: Uint8Array): void {
  const space = new Uint8Array(message.buffer);
  if (space.length > (spare?.deref()?.length ?? 0)) spare = new WeakRef(space);
}
