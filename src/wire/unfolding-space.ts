/**
 * Reuses the memory of decompressed messages. Without reuse, many small messages that decompress to large ones would
 * fill the memory faster than the garbage collector frees it.
 */

/** The buffer that is available for reuse. The reference is weak, so that an unused buffer is garbage-collected. */
let spare: WeakRef<Uint8Array> | undefined;

/** Takes the recycled buffer, if there still is one. The buffer may have any size, and contains old bytes. */
export function takeSpace(): Uint8Array | undefined {
  const space = spare?.deref();
  spare = undefined;
  return space;
}

/** Offers the memory of `message` for reuse. `message` must not be used afterwards. */
export function leaveSpace(message: Uint8Array): void {
  const space = new Uint8Array(message.buffer);
  if (space.length > (spare?.deref()?.length ?? 0)) spare = new WeakRef(space);
}
