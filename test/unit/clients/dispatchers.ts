/** A dispatcher per test, and everything that is closed after it. */

import { fetch as undiciFetch } from 'undici';
import { afterEach, expect } from 'vitest';

import type { FolkmootError } from '../../../src/model/error.ts';
import { registryDispatcher } from '../../../src/clients/undici/index.ts';
import type {
  RegistryDispatcher,
  RegistryDispatcherOptions,
} from '../../../src/clients/undici/index.ts';
import type { FakeRegistry } from '../../support/fake-registry.ts';
import { testServer } from './servers.ts';
import type { TestServer } from './servers.ts';

export const url = 'http://log.service.folkmoot/';
export const open: AsyncDisposable[] = [];

afterEach(async () => {
  for (const one of open.splice(0).toReversed()) await one[Symbol.asyncDispose]();
});

export async function start(...given: Parameters<typeof testServer>): Promise<TestServer> {
  const server = await testServer(...given);
  open.push(server);
  return server;
}

export function dispatcherOf(
  registry: FakeRegistry,
  options: RegistryDispatcherOptions = {},
): RegistryDispatcher {
  const dispatcher = registryDispatcher(registry.asRegistry(), options);
  open.push({ [Symbol.asyncDispose]: () => dispatcher.destroy() });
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
