import type { Registration } from '../api.ts';

const ignore = (): Promise<void> => Promise.resolve();

/**
 * Stands for a failed attempt to listen, and shows the instance of the service that replaced it. A program may still
 * report on the attempt or remove it, which must not hit the live service.
 */
export function unlistedRegistration(
  service: string,
  id: string,
  live: Registration,
): Registration {
  return {
    service,
    id,
    get instance() {
      return live.instance;
    },
    update: ignore,
    maintenance: ignore,
    drain: ignore,
    report: ignore,
    deregister: ignore,
    [Symbol.asyncDispose]: ignore,
  };
}
