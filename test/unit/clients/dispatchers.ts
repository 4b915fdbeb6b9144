/** A dispatcher per test, and everything that is closed after it. */

import { fetch as undiciFetch } from 'undici';
import { expect, onTestFinished } from 'vitest';

import type { FolkmootError } from '../../../src/model/error.ts';
import { registryDispatcher } from '../../../src/clients/undici/index.ts';
import type {
  RegistryDispatcher,
  RegistryDispatcherOptions,
} from '../../../src/clients/undici/index.ts';
import type { FakeRegistry } from '../../support/fakes/fake-registry.ts';
import { testServer } from '../../support/clients/servers.ts';
import type { TestServer } from '../../support/clients/servers.ts';

export const url = 'http://log.service.folkmoot/';

/** Test files share this module, so an `afterEach` here would run only for the first of them. */
export function closeAfterTest(...things: AsyncDisposable[]): void {
  for (const one of things) onTestFinished(async () => one[Symbol.asyncDispose]());
}

export async function start(...given: Parameters<typeof testServer>): Promise<TestServer> {
  const server = await testServer(...given);
  closeAfterTest(server);
  return server;
}

export function dispatcherOf(
  registry: FakeRegistry,
  options: RegistryDispatcherOptions = {},
): RegistryDispatcher {
  const dispatcher = registryDispatcher(registry.asRegistry(), options);
  closeAfterTest({ [Symbol.asyncDispose]: () => dispatcher.destroy() });
  return dispatcher;
}

export async function get(dispatcher: RegistryDispatcher, at = url): Promise<string> {
  const response = await undiciFetch(at, { dispatcher });
  return response.text();
}

/** The error that undici's fetch gives as the cause of its own. */
export async function causeOf(promise: Promise<unknown>): Promise<FolkmootError> {
  const error = await promise.then(
    () => undefined,
    (reason: unknown) => reason,
  );
  expect(error).toBeInstanceOf(TypeError);
  return (error as TypeError).cause as FolkmootError;
}
