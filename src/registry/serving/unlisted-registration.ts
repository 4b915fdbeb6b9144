import type { Registration } from '../api.ts';

const ignore = (): Promise<void> => Promise.resolve();

/** Stands for a failed attempt to listen, replaced `by` a live service. Reports on it, or its removal, must not hit that one. */
export function unlistedRegistration(service: string, id: string, by: Registration): Registration {
  return {
    service,
    id,
    get instance() {
      return by.instance;
    },
    update: ignore,
    maintenance: ignore,
    drain: ignore,
    report: ignore,
    deregister: ignore,
    [Symbol.asyncDispose]: ignore,
  };
}
