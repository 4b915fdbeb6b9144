/** Uses fast-check for other things than a verdict. The cases count for no guarantee. */

import * as fc from 'fast-check';

export function draw<Value>(
  arbitrary: fc.Arbitrary<Value>,
  parameters: fc.Parameters<Value>,
): Promise<Value[]> {
  return fc.sample(arbitrary, { ...parameters, noGlobalPlugins: true });
}

/** Resolves also if the property does not hold. */
export async function runDetailsOf<Values>(
  property: fc.Property<Values>,
  parameters: fc.Parameters<Values>,
): Promise<fc.RunDetails<Values>> {
  const { promise, resolve } = Promise.withResolvers<fc.RunDetails<Values>>();
  const plugins = [() => ({ onAllRunsComplete: resolve })];
  await fc.assert(property, {
    ...parameters,
    plugins,
    noDefaultPlugins: true,
    noGlobalPlugins: true,
  });
  return promise;
}
