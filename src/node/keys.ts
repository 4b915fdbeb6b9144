/** The encryption keys of the whole cluster: installed, used, removed and listed on every member. */

import type { KeyOperation, KeyReport } from '../core/keyring.ts';
import { FolkmootError } from '../model/error.ts';
import { abortable } from './abort.ts';
import type { WaitOptions } from './abort.ts';
import type { Commander } from './pending-commands.ts';
import { parseBoolean } from '../model/parse-option.ts';
import { parseKey, refuseUnknown } from './option-values.ts';
import type { KeyInput } from './option-values.ts';
import { parseRelayFactor } from './query-options.ts';

/** Maximum number of key operations of one node at a time, including those that wait for the previous one. */
export const keyOperationsMax = 64;

export interface KeyOptions extends WaitOptions {
  /** How many other members relay a copy of each answer. 0 to 255, default 0. */
  readonly relayFactor?: number | undefined;
  /**
   * Resolve with the report even if the operation failed on a member, or a list was truncated. Default false:
   * reject with `ERR_KEYS`.
   */
  readonly allowPartial?: boolean | undefined;
}

/**
 * Key operations, as in `serf keys`. Each operation is sent to every member, and resolves when all have
 * completed it; operations run one after the other. To rotate the keys: install the new key, use it, then
 * remove the old one, each step after the previous one has succeeded. Keys are given as bytes or base64;
 * reports contain them in base64.
 *
 * @throws FolkmootError `ERR_KEYS` if a member failed or did not answer, or its list was truncated, with the
 *   {@link KeyReport} as `details`; what was done on other members stays done. `ERR_OPTION` for an invalid
 *   key.
 */
export interface NodeKeys {
  /** Adds a key to every keyring, so that members accept messages encrypted with it. */
  install(key: KeyInput, options?: KeyOptions): Promise<KeyReport>;
  /** Makes an installed key the primary one, which encrypts everything that is sent. */
  use(key: KeyInput, options?: KeyOptions): Promise<KeyReport>;
  /** Removes a key other than the primary one. */
  remove(key: KeyInput, options?: KeyOptions): Promise<KeyReport>;
  /** Lists the keys, with the number of members on which each is installed, and is primary. */
  list(options?: KeyOptions): Promise<KeyReport>;
}

export class Keys implements NodeKeys {
  readonly #commander: Commander;
  readonly #isStaged: boolean;
  #last: Promise<unknown> = Promise.resolve();
  #waiting = 0;

  /** `isStaged`: whether the key is still being turned on. */
  constructor(commander: Commander, isStaged = false) {
    this.#isStaged = isStaged;
    this.#commander = commander;
  }

  async install(key: KeyInput, options?: KeyOptions): Promise<KeyReport> {
    return this.#run('install', parseKey('key', key), options);
  }

  async use(key: KeyInput, options?: KeyOptions): Promise<KeyReport> {
    return this.#run('use', parseKey('key', key), options);
  }

  async remove(key: KeyInput, options?: KeyOptions): Promise<KeyReport> {
    return this.#run('remove', parseKey('key', key), options);
  }

  async list(options?: KeyOptions): Promise<KeyReport> {
    return this.#run('list', new Uint8Array(0), options);
  }

  async #run(
    operation: KeyOperation,
    key: Uint8Array,
    options: KeyOptions = {},
  ): Promise<KeyReport> {
    refuseUnknown('keys', options, ['relayFactor', 'allowPartial', 'signal']);
    const relayFactor = parseRelayFactor(options.relayFactor);
    const allowPartial = parseBoolean('allowPartial', options.allowPartial ?? false);
    const { signal } = options;
    if (this.#isStaged) throw staged();
    const result = this.#inOrder(async () => {
      await this.#commander.admit('change keys', signal);
      return this.#commander.run({ kind: 'keys', operation, key, relayFactor });
    });
    const report = await abortable(result, signal);
    if (!allowPartial) demandSuccess(report);
    return report;
  }

  /** Runs one operation at a time: using a key that is still being installed would fail on some members. */
  async #inOrder(operation: () => Promise<KeyReport>): Promise<KeyReport> {
    if (this.#waiting >= keyOperationsMax) throw tooMany();
    this.#waiting += 1;
    const result = this.#last.then(operation);
    this.#last = result.catch(() => undefined);
    try {
      return await result;
    } finally {
      this.#waiting -= 1;
    }
  }
}

function demandSuccess(report: KeyReport): void {
  const { operation, nodes, errors, silent, truncated } = report;
  if (errors === 0 && silent.length === 0 && truncated.length === 0) return;
  const failed = [
    ...(errors > 0 ? [`${errors} of ${nodes} members reported failure (${reasons(report)})`] : []),
    ...(silent.length > 0 ? [`no answer came from ${some(silent)}`] : []),
    ...(truncated.length > 0 ? [`the list of ${some(truncated)} is cut`] : []),
  ];
  const message = `The key operation ${operation} did not succeed everywhere: ${failed.join('; ')}. It can be repeated as it is.`;
  throw new FolkmootError('ERR_KEYS', message, { ...report });
}

/** Maximum number of names in an error message; the report has all of them. */
const namesShownMax = 5;

function reasons({ messages, truncated }: KeyReport): string {
  const failed = [...messages].filter(([name]) => !truncated.includes(name));
  return some(failed.map(([name, text]) => `${name}: ${text}`));
}

function some(texts: readonly string[]): string {
  const shown = texts.slice(0, namesShownMax).join(', ');
  return texts.length > namesShownMax ? `${shown} and ${texts.length - namesShownMax} more` : shown;
}

function staged(): FolkmootError {
  const message =
    'Keys cannot be listed or changed while the first key is being turned on, because they could travel unencrypted. Finish its last stage first.';
  return new FolkmootError('ERR_STATE', message, { state: 'staged' });
}

function tooMany(): FolkmootError {
  const message = `${keyOperationsMax} key operations wait for their turn already: await some of them first`;
  return new FolkmootError('ERR_OVERLOAD', message, { keyOperationsMax });
}
