import type { Registration } from '../api.ts';

const ignore = (): Promise<void> => Promise.resolve();

/** Stands for a failed attempt to listen. A program may still report on it or remove it, which must not hit the live service. */
export function unlistedRegistration(service: string, id: string): Registration {
  return {
    service,
    id,
    instance: undefined,
    update: ignore,
    maintenance: ignore,
    drain: ignore,
    report: ignore,
    deregister: ignore,
    [Symbol.asyncDispose]: ignore,
  };
}
