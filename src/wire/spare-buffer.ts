/**
 * Reuses the buffers of decompressed messages. A small message can decompress to a large one. Without reuse, a flood of
 * such messages would fill the memory faster than the garbage collector frees it.
 */

/** The buffer that is available for reuse. The reference is weak, so that an unused buffer is garbage-collected. */
let spare: WeakRef<Uint8Array> | undefined;

/** Takes the spare buffer, if there is one. The buffer may have any size, and still contains old data. */
export function takeSpareBuffer(): Uint8Array | undefined {
  const space = spare?.deref();
  spare = undefined;
  return space;
}

/** Offers the memory of `message` for reuse. `message` must not be used afterwards. */
export function releaseBuffer(message: Uint8Array): void {
  const space = new Uint8Array(message.buffer);
  if (space.length > (spare?.deref()?.length ?? 0)) spare = new WeakRef(space);
}
