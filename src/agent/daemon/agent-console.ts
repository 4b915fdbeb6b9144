/** Prints an agent's status messages in Serf's format. They are hidden if the log format is `json` or `journald`. */

import { formatAddress } from '../../model/addresses/address.ts';
import type { Address } from '../../model/addresses/address.ts';
import type { NodeLogger } from '../../node/logger.ts';
import type { LogFormat } from '../agent-parts.ts';
import { printable } from '../commands/printable.ts';

/** The contents of the banner that the agent prints when it starts. */
export interface Banner {
  readonly name: string;
  readonly bound: Address;
  /** The advertised address; `undefined` if none is configured. */
  readonly advertise: string | undefined;
  readonly rpc: Address;
  /** The address on which the agent answers DNS queries; `undefined` if it has no DNS server. */
  readonly dns?: Address | undefined;
  readonly http?: Address | undefined;
  readonly isEncrypted: boolean;
  readonly hasSnapshot: boolean;
  readonly profile: string;
  readonly compresses: boolean;
  readonly cluster: string | undefined;
  /** The number of services in the configuration; `undefined` if the registry is disabled. */
  readonly services: number | undefined;
}

export interface ConsoleOutput {
  readonly out: (text: string) => void;
  readonly err: (text: string) => void;
}

export class AgentConsole {
  readonly #output: ConsoleOutput;
  #isForPeople = true;
  #logger: NodeLogger | undefined;

  constructor(output: ConsoleOutput) {
    this.#output = output;
  }

  setFormat(format: LogFormat): void {
    this.#isForPeople = format === 'serf';
  }

  /** Sets the logger that {@link announce} uses with the `json` and `journald` formats. */
  logTo(logger: NodeLogger): void {
    this.#logger = logger;
  }

  say(text: string): void {
    if (this.#isForPeople) this.#output.out(`==> ${printable(text)}\n`);
  }

  /** Prints a status message like {@link say}. With the `json` and `journald` log formats, logs it instead. */
  announce(text: string): void {
    if (this.#isForPeople) this.say(text);
    else this.#logger?.info({ component: 'agent' }, text);
  }

  /** Prints a less important line, with an indent. */
  info(text: string): void {
    if (this.#isForPeople) this.#output.out(`    ${printable(text)}\n`);
  }

  /** Prints an error message to standard error, whatever the log format is. */
  complain(text: string): void {
    // Only an indented line continues a message, so a quoted value cannot pose as another message.
    const lines = text.split(/\n(?= {2})/).map(printable);
    this.#output.err(`==> ${lines.join('\n')}\n`);
  }

  banner(banner: Banner): void {
    if (!this.#isForPeople) return;
    this.say('Serf agent running!');
    for (const line of bannerLines(banner)) this.info(line);
  }

  /** Prints the notice that the agent's log output starts here. */
  logFollows(): void {
    if (this.#isForPeople) this.#output.out('\n==> Log data will now stream in as it occurs:\n\n');
  }
}

const labelColumns = 28;

function bannerLines(banner: Banner): readonly string[] {
  const { name, bound, advertise, rpc, dns, http, cluster, services } = banner;
  const line = (label: string, value: string): string => `${label.padStart(labelColumns)} ${value}`;
  return [
    line('Node name:', `'${name}'`),
    line('Bind addr:', `'${formatAddress(bound)}'`),
    // This line is deliberately not aligned with the others, to match Serf's output.
    ...(advertise === undefined ? [] : [`Advertise addr: '${advertise}'`]),
    line('RPC addr:', `'${formatAddress(rpc)}'`),
    ...(dns === undefined ? [] : [line('DNS addr:', `'${formatAddress(dns)}'`)]),
    ...(http === undefined ? [] : [line('HTTP addr:', `'${formatAddress(http)}'`)]),
    line('Encrypted:', String(banner.isEncrypted)),
    line('Snapshot:', String(banner.hasSnapshot)),
    line('Profile:', banner.profile),
    line('Message Compression Enabled:', String(banner.compresses)),
    ...(cluster === undefined ? [] : [line('mDNS cluster:', cluster)]),
    ...(services === undefined ? [] : [line('Services:', String(services))]),
  ];
}
