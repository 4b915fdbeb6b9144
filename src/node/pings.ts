/** Pings a single member, by a packet or a stream of a chosen size, to find network problems. */

import type { ExchangeFailure } from '../core/input.ts';
import { abortable } from './abort.ts';
import type { WaitOptions } from './abort.ts';
import { packetBytesHardMax } from './number-rules.ts';
import { parseInteger } from '../model/parse-option.ts';
import { optionError, refuseUnknown } from './option-values.ts';
import type { PendingCommands } from './pending-commands.ts';

export interface PingOptions extends WaitOptions {
  /** `'udp'` (default): by a packet, as in gossip. `'tcp'`: by a stream, as in push/pulls. */
  readonly over?: 'udp' | 'tcp' | undefined;
  /**
   * Size of the packet as it is sent, or of the message in the stream; 1 to 65,000. A packet is never larger
   * than those of gossip (`packetBytesMax`, 1,400), and never smaller than a ping message. Default:
   * `packetBytesMax`.
   */
  readonly bytes?: number | undefined;
  /** How long to wait for the ack, in milliseconds. Default 2,000. */
  readonly timeoutMs?: number | undefined;
}

/** Why there was no ack: `'timeout'`, or the failure of the stream. */
export type PingFault = Pick<ExchangeFailure, 'reason' | 'text'>;

export interface PingResult {
  /** Milliseconds until the ack; `undefined` if there was none. */
  readonly rttMs: number | undefined;
  /** Why there was no ack; `undefined` if there was one. */
  readonly fault: PingFault | undefined;
}

/** The part of a node that pings. */
export interface PingApi {
  /**
   * Pings a member, be it a node of Serf or of Folkmoot, as memberlist does. The ack is small, whatever the
   * size of the ping. The result does not change the member's status, which only the failure detector does.
   *
   * @throws FolkmootError `ERR_OPTION` for a name that is not a member's, or for invalid options;
   *   `ERR_OVERLOAD` beyond 256 pings at a time.
   */
  ping(name: string, options?: PingOptions): Promise<PingResult>;
}

const timeoutMsDefault = 2_000;
const timeoutMsMax = 60 * 60 * 1_000;

export class Pings implements PingApi {
  readonly #commands: PendingCommands;

  constructor(commands: PendingCommands) {
    this.#commands = commands;
  }

  async ping(name: string, options: PingOptions = {}): Promise<PingResult> {
    refuseUnknown('ping', options, ['over', 'bytes', 'timeoutMs', 'signal']);
    const { over = 'udp', bytes, timeoutMs = timeoutMsDefault, signal } = options;
    if (over !== 'udp' && over !== 'tcp') throw optionError('over', over, "Give 'udp' or 'tcp'.");
    const command = {
      kind: 'ping',
      name,
      over,
      bytes:
        bytes === undefined
          ? undefined
          : parseInteger('bytes', bytes, { min: 1, max: packetBytesHardMax }),
      timeoutMs: parseInteger('timeoutMs', timeoutMs, { min: 1, max: timeoutMsMax }),
    } as const;
    if (typeof name !== 'string') throw optionError('name', name, 'Give the name of a member.');
    await this.#commands.admit('ping', signal);
    const { rttMs, fault } = await abortable(this.#commands.run(command), signal);
    return { rttMs, fault };
  }
}
