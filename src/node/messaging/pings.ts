/** Implements `node.ping`, which helps to find network problems. The user chooses UDP or TCP, and the ping's size. */

import type { ExchangeFailure } from '../../core/input.ts';
import {
  oneOf,
  optional,
  orDefault,
  readOptions,
  wholeNumber,
} from '../../options/option-table.ts';
import type { OptionTable } from '../../options/option-table.ts';
import { abortable } from '../abort.ts';
import type { WaitOptions } from '../abort.ts';
import { packetBytesHardMax } from '../options/limits.ts';
import type { NodeParts } from '../node-parts.ts';
import { optionError, refuseUnknown } from '../options/option-values.ts';

/** The options of `node.ping`. */
export interface PingOptions extends WaitOptions {
  /** The transport: `'udp'` (default), as used by gossip, or `'tcp'`, as used by push/pull syncs. */
  readonly over?: 'udp' | 'tcp' | undefined;
  /**
   * The size of the ping in bytes, from 1 to 65,000. The node adds padding to reach this size, but never truncates the
   * ping. A UDP ping is limited to `limits.packetBytesMax`. Default: `limits.packetBytesMax` (1,400).
   */
  readonly bytes?: number | undefined;
  /** How long to wait for the ack, in milliseconds. Default 2,000. */
  readonly timeoutMs?: number | undefined;
}

/** Why a ping got no ack. `reason` is either `'timeout'` or the kind of TCP failure. */
export type PingFault = Pick<ExchangeFailure, 'reason' | 'text'>;

/** The result of `node.ping`. */
export interface PingResult {
  /** The time until the ack arrived, in milliseconds. `undefined` if no ack arrived. */
  readonly rttMs: number | undefined;
  /** Why no ack arrived. `undefined` if the ping succeeded. */
  readonly fault: PingFault | undefined;
}

/** The API of `node.ping`. */
export interface PingApi {
  /**
   * Pings one member. Serf agents answer pings too. The option `bytes` sets the size of the ping. The ack is always
   * small. The result never changes the member's status.
   *
   * @throws FolkmootError `ERR_OPTION` for an unknown member or an invalid option. `ERR_OVERLOAD` if 256 pings are
   * already running.
   */
  ping(name: string, options?: PingOptions): Promise<PingResult>;
}

const timeoutMsMax = 60 * 60 * 1_000;

const pingOptions = {
  over: { parse: orDefault('udp', oneOf(['udp', 'tcp'])) },
  bytes: { parse: optional(wholeNumber({ min: 1, max: packetBytesHardMax })) },
  timeoutMs: { parse: orDefault(2_000, wholeNumber({ min: 1, max: timeoutMsMax })) },
} satisfies OptionTable<Omit<PingOptions, 'signal'>>;

export function pingsOf({ commands }: NodeParts): PingApi {
  const ping = async (name: string, options: PingOptions = {}): Promise<PingResult> => {
    refuseUnknown('ping', options, [...Object.keys(pingOptions), 'signal']);
    const { signal } = options;
    const command = { kind: 'ping', name, ...readOptions(pingOptions, options) } as const;
    if (typeof name !== 'string') throw optionError('name', name, 'Give the name of a member.');
    await commands.admit('ping', signal);
    const { rttMs, fault } = await abortable(commands.run(command), signal);
    return { rttMs, fault };
  };
  return { ping };
}
