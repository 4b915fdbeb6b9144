/** What `await using` does. The loader of the stress runs cannot compile that for Node.js 20. */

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
