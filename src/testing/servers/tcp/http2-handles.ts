/** The native objects of a cluster's HTTP/2 streams. Node.js never collects that of an open stream. */

interface NativeHandle {
  destroy(): void;
}

export class Http2Handles {
  readonly #handles = new Set<WeakRef<NativeHandle>>();
  readonly #collected = new FinalizationRegistry<WeakRef<NativeHandle>>((known) =>
    this.#handles.delete(known),
  );

  add(handle: object): void {
    const known = new WeakRef(handle as NativeHandle);
    this.#handles.add(known);
    this.#collected.register(handle, known);
  }

  /** Destroying the streams themselves would run the listeners of processes that have ended. */
  destroyAll(): void {
    for (const known of this.#handles) known.deref()?.destroy();
    this.#handles.clear();
  }
}
