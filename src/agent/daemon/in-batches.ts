/** Changes many services at a time, so that they share the messages to the worker thread and the writes to the disk. */

/** Maximum number of services that are changed at once. The worker thread refuses too many pending requests. */
export const batchServicesMax = 500;

/** Resolves to the results, in the order of the services. */
export async function inBatches<Service, Result>(
  services: readonly Service[],
  change: (service: Service) => Promise<Result>,
): Promise<Result[]> {
  const results: Result[] = [];
  for (let at = 0; at < services.length; at += batchServicesMax) {
    results.push(...(await Promise.all(services.slice(at, at + batchServicesMax).map(change))));
  }
  return results;
}
