/** Runs async calls one after the other, in the order in which they were made. */

/** Returns a function that queues a call. If `callsMax` calls are pending, new calls reject with `tooMany()`. */
export function callQueue(callsMax: number, tooMany: () => Error) {
  let last: Promise<unknown> = Promise.resolve();
  let pending = 0;
  return async <T>(call: () => Promise<T>): Promise<T> => {
    if (pending >= callsMax) throw tooMany();
    pending += 1;
    const result = last.then(call);
    last = result.catch(() => undefined);
    try {
      return await result;
    } finally {
      pending -= 1;
    }
  };
}
