/** Finds members of a cluster by mDNS, as Serf's agents do. Also lets those members find this node. */

import type { Buffer } from 'node:buffer';
import type { RemoteInfo } from 'node:dgram';
import { networkInterfaces } from 'node:os';
import { setTimeout as pause } from 'node:timers/promises';

import type { Packet } from 'dns-packet';

import { formatAddress } from '../../model/addresses/address.ts';
import { FolkmootError } from '../../model/error.ts';
import { errorMessage } from '../../utils/error-message.ts';
import type { LookUp } from '../source.ts';
import type { MdnsLimits } from './mdns-limits.ts';
import { mdnsLimits } from './mdns-limits.ts';
import { answersTo, questionOf, responseOf } from './mdns-message.ts';
import type { MdnsService } from './mdns-message.ts';
import { checkCluster, serviceName } from './mdns-names.ts';
import { readMessage } from './mdns-reader.ts';
import type { Family } from './mdns-socket.ts';
import { MdnsSocket } from './mdns-socket.ts';
import { ServiceFinder } from './service-finder.ts';

export interface MdnsOptions extends MdnsService {
  /** The name of the network interface. If `undefined`, the system chooses one. */
  readonly interface: string | undefined;
  readonly ipv4: boolean;
  readonly ipv6: boolean;
}

/** Counts mDNS messages that had no effect. The counters never decrease. */
export interface MdnsStats {
  /** The number of messages that were malformed or exceeded a limit. */
  readonly unreadable: number;
  /** The number of questions that were ignored, because more than `mdnsAnswersMax` arrived in one second. */
  readonly unanswered: number;
}

/** Finds members of the same cluster, and answers other nodes that search for this cluster. */
export interface Mdns {
  readonly stats: MdnsStats;
  /** The IP families that were requested but are unavailable. Each entry includes the reason. */
  readonly missing: readonly string[];
  /** Returns the addresses of the other members that have answered. */
  readonly lookUp: LookUp;
  close(): void;
}

/**
 * Starts mDNS discovery, and resolves when other nodes can find this node.
 *
 * @throws FolkmootError `ERR_OPTION` if the cluster name or the interface is unusable, or `ERR_BIND` if multicast is
 * unavailable.
 */
export async function openMdns(
  options: MdnsOptions,
  limits: MdnsLimits = mdnsLimits,
): Promise<Mdns> {
  check(options);
  const mdns = new RunningMdns(options, limits);
  await mdns.open();
  return mdns;
}

class RunningMdns implements Mdns {
  missing: readonly string[] = [];
  readonly #options: MdnsOptions;
  readonly #limits: MdnsLimits;
  #sockets: readonly MdnsSocket[] = [];
  #finder: ServiceFinder;
  /** The addresses that were found, but that no look-up has returned yet. */
  readonly #found = new Set<string>();
  readonly #answered = { second: 0, count: 0 };
  readonly #stats = { unreadable: 0, unanswered: 0 };
  #isClosed = false;

  constructor(options: MdnsOptions, limits: MdnsLimits) {
    this.#options = options;
    this.#limits = limits;
    this.#finder = this.#newFinder();
  }

  get stats(): MdnsStats {
    return { ...this.#stats };
  }

  async open(): Promise<void> {
    const { ipv4, ipv6 } = this.#options;
    const families: Family[] = [
      ...(ipv4 ? ['IPv4' as const] : []),
      ...(ipv6 ? ['IPv6' as const] : []),
    ];
    const opened = await Promise.allSettled(families.map((family) => this.#openSocket(family)));
    this.#sockets = opened.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []));
    const reasons = opened.flatMap((one, index) =>
      one.status === 'rejected' ? [`${families[index]}: ${errorMessage(one.reason)}`] : [],
    );
    if (this.#sockets.length === 0) {
      throw new FolkmootError(
        'ERR_BIND',
        `mDNS cannot be used (${reasons.join('; ')}). Name a network interface that does multicast ` +
          '(-mdns-iface, or interface= in a seed), or join members by their addresses.',
        { address: 'mDNS', reason: reasons.join('; '), option: 'discover', reasons },
      );
    }
    this.missing = reasons;
  }

  readonly lookUp: LookUp = async (signal) => {
    if (this.#isClosed) return [];
    this.#finder = this.#newFinder();
    const question = questionOf(serviceName(this.#options.cluster), 'PTR');
    for (const socket of this.#sockets) socket.ask(question);
    await pause(this.#limits.mdnsWaitMs, undefined, { signal, ref: false });
    this.#found.delete(formatAddress(this.#options.address));
    const found = [...this.#found];
    this.#found.clear();
    return found;
  };

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    for (const socket of this.#sockets) socket.close();
  }

  async #openSocket(family: Family): Promise<MdnsSocket> {
    const socket: MdnsSocket = new MdnsSocket({
      family,
      interface: this.#options.interface,
      received: (message, from, fromFull) => {
        if (!this.#isClosed) this.#hear(socket, message, fromFull ? undefined : from);
      },
    });
    try {
      await socket.open();
      return socket;
    } catch (error) {
      socket.close();
      throw error;
    }
  }

  #newFinder(): ServiceFinder {
    return new ServiceFinder(serviceName(this.#options.cluster), this.#limits.mdnsNamesMax);
  }

  #hear(socket: MdnsSocket, bytes: Buffer, to: RemoteInfo | undefined): void {
    const message = readMessage(bytes);
    if (message === undefined) {
      this.#stats.unreadable += 1;
      return;
    }
    if (message.type === 'query') this.#answer(socket, message, to);
    else this.#read(socket, message);
  }

  #answer(socket: MdnsSocket, message: Packet, to: RemoteInfo | undefined): void {
    const { questions = [], id = 0 } = message;
    const answers = answersTo(questions, this.#options);
    if (answers.length === 0) return;
    if (!this.#mayAnswer()) {
      this.#stats.unanswered += 1;
      return;
    }
    socket.answer(responseOf(answers, to === undefined ? undefined : { id, questions }), to);
  }

  #mayAnswer(): boolean {
    const second = Math.floor(performance.now() / 1000);
    if (second !== this.#answered.second) this.#answered.count = 0;
    this.#answered.second = second;
    this.#answered.count += 1;
    return this.#answered.count <= this.#limits.mdnsAnswersMax;
  }

  #read(socket: MdnsSocket, message: Packet): void {
    const { addresses, missing } = this.#finder.read(message);
    for (const { name, type } of missing) socket.ask(questionOf(name, type));
    for (const address of addresses) this.#found.add(formatAddress(address));
  }
}

function check({ cluster, interface: name, ipv4, ipv6 }: MdnsOptions): void {
  checkCluster(cluster, 'discover');
  if (!ipv4 && !ipv6) {
    const text =
      'mDNS is disabled for IPv4 and for IPv6. Leave one of them, or leave out -discover.';
    throw new FolkmootError('ERR_OPTION', text, { option: 'mdns' });
  }
  checkInterface(name);
}

/** @throws FolkmootError `ERR_OPTION` if this machine has no such network interface. */
export function checkInterface(name: string | undefined): void {
  if (name !== undefined && networkInterfaces()[name] === undefined) {
    const names = Object.keys(networkInterfaces()).join(', ');
    const text = `There is no network interface '${name}' for mDNS. There are: ${names}.`;
    throw new FolkmootError('ERR_OPTION', text, { option: 'mdns_interface', value: name });
  }
}
