/**
 * Removes the services that are left from failed attempts to listen. A program that searches for a free port may call
 * `serve` for each attempt. Only the ids can tell the attempts apart, because two wanted services may share a name.
 */

interface Service {
  readonly id: string;
  readonly awaitsListen: boolean;
  replaceWith(successor: Service): void;
}

export class PortSearch {
  /** The services of one server, oldest first. */
  readonly #services: ReadonlySet<Service>;
  /** The first port on which the server has tried to listen for a service, unless it has got that port. */
  readonly #failedPorts = new WeakMap<Service, number | undefined>();
  #lastPort: number | undefined;
  /** The port of the last attempt, if that has failed. */
  #lastFailedPort: number | undefined;

  constructor(services: ReadonlySet<Service>) {
    this.#services = services;
  }

  /** Called when the server has got a new service. */
  added(service: Service): void {
    // The attempt may have failed while the program awaited the `serve` of another service.
    const port = this.#lastFailedPort;
    if (service.id.split(/\D+/).includes(`${port}`)) this.#failedPorts.set(service, port);
    this.#retireReplaced();
  }

  /** Called with the outcome of an attempt to listen. */
  tried(port: number | undefined, isListening: boolean): void {
    this.#lastPort = port;
    this.#lastFailedPort = isListening ? undefined : port;
    for (const service of this.#services) {
      const first = this.#failedPorts.get(service) ?? (service.awaitsListen ? port : undefined);
      this.#failedPorts.set(service, isListening && first === port ? undefined : first);
    }
    this.#retireReplaced();
  }

  #retireReplaced(): void {
    const services = [...this.#services];
    for (const [index, service] of services.entries()) {
      const port = this.#failedPorts.get(service);
      // Until the program has tried another port, it may still get this one.
      if (port === undefined || port === this.#lastFailedPort) continue;
      const isSuccessor = (later: Service): boolean =>
        this.#failedPorts.get(later) !== port && this.#differOnlyInPort(service.id, later.id, port);
      const successor = services.slice(index + 1).find(isSuccessor);
      if (successor !== undefined) service.replaceWith(successor);
    }
  }

  /** An id with a port that the server has not tried, such as a mapped one, belongs to a further service. */
  #differOnlyInPort(failedId: string, laterId: string, failedPort: number): boolean {
    const isTried = (part: string | undefined): boolean =>
      part === `${this.#lastPort}` || part === '0';
    const [before, now] = [failedId.split(/(\d+)/), laterId.split(/(\d+)/)];
    return (
      failedId !== laterId &&
      before.length === now.length &&
      before.every(
        (part, index) => part === now[index] || (part === `${failedPort}` && isTried(now[index])),
      )
    );
  }
}
