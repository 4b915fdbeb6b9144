/** `await using` as an expression. */

export async function disposing<Resource extends AsyncDisposable, Result>(
  resource: Resource,
  use: (resource: Resource) => Result | Promise<Result>,
): Promise<Result> {
  try {
    return await use(resource);
  } finally {
    await resource[Symbol.asyncDispose]();
  }
}
