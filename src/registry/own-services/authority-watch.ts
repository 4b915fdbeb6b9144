/** Tells the registrar which certificate authorities the program trusts. Node.js has no event for their change. */

import tls from 'node:tls';
import { isDeepStrictEqual } from 'node:util';

import { FolkmootError } from '../../model/error.ts';
import { Heartbeat } from '../../system/time/heartbeat.ts';
import type { AskRegistrar } from './registrar-client.ts';

/** A look is cheap, because Node.js returns the same array until the authorities change. */
const lookEveryMs = 100;

interface Sending {
  readonly authorities: readonly string[];
  readonly done: Promise<void>;
}

export class AuthorityWatch {
  readonly #ask: AskRegistrar;
  /** A failed request is repeated at the next look. */
  readonly #looks = new Heartbeat(lookEveryMs, () => void this.send().catch(() => undefined));
  #latest: Sending | undefined;

  constructor(ask: AskRegistrar) {
    this.#ask = ask;
  }

  /** Resolves when the registrar has the current authorities. */
  send(): Promise<void> {
    const authorities = tls.getCACertificates();
    if (this.#latest === undefined || !isDeepStrictEqual(authorities, this.#latest.authorities))
      this.#latest = { authorities, done: this.#request() };
    return this.#latest.done;
  }

  registrarLost(): void {
    this.#latest = undefined;
  }

  stop(): void {
    this.#looks.stop();
  }

  async #request(): Promise<void> {
    try {
      await this.#ask('pass on the certificate authorities', () => ({
        kind: 'trust',
        authorities: tls.getCACertificates(),
      }));
    } catch (error) {
      // A shared node may run in 0.17.0, which does not know the request, and whose reply cannot be read.
      if (!FolkmootError.is(error)) return;
      this.#latest = undefined;
      throw error;
    }
  }
}
