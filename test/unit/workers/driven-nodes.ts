/** Drivers with fake engines, on a network in memory. */

import { afterEach } from 'vitest';

import { processNow } from '../../../src/system/time/process-now.ts';
import type { Output } from '../../../src/core/output.ts';
import type { Address } from '../../../src/model/addresses/address.ts';
import type { Ping } from '../../../src/model/messages/message.ts';
import { Keyring } from '../../../src/wire/keyring.ts';
import type { Security } from '../../../src/wire/security.ts';
import { Driver } from '../../../src/workers/driver.ts';
import type { DriverListener } from '../../../src/workers/driver.ts';
import { memoryNetwork } from '../../support/fakes/memory-transport.ts';
import type { Transport } from '../../../src/workers/network/transport.ts';
import { FakeEngine } from '../../support/fakes/fake-engine.ts';

export const plain: Security = { keyring: undefined, label: '' };
export const secret = (key: number): Security => ({
  keyring: new Keyring([new Uint8Array(16).fill(key)]),
  label: '',
});

export const ping = (sequence: number): Ping => ({
  kind: 'ping',
  sequence,
  node: 'b',
  sourceAddress: new Uint8Array(0),
  sourcePort: 0,
  sourceNode: '',
});

export interface Node {
  readonly driver: Driver;
  readonly engine: FakeEngine;
  readonly transport: Transport;
  readonly address: Address;
  readonly heard: string[];
  readonly crashes: unknown[];
}

/** Call this in a `describe` block. Each test gets a new network, and its drivers are closed afterwards. */
export function drivenNodes() {
  let network = memoryNetwork();
  const drivers: Driver[] = [];

  afterEach(async () => {
    await Promise.all(drivers.splice(0).map((driver) => driver.close()));
    network = memoryNetwork();
  });

  async function node(
    options: { security?: Security; streamTimeoutMs?: number; compressedBytesMin?: number } = {},
  ): Promise<Node> {
    const transport = network.transport();
    const engine = new FakeEngine();
    const heard: string[] = [];
    const crashes: unknown[] = [];
    const listener: DriverListener = {
      fact: (fact) => heard.push(`fact ${fact.name}`),
      message: (message) => heard.push(`told ${message.kind}`),
      answered: (id) => heard.push(`answered ${id}`),
      note: (note) => heard.push(`note ${note.text}`),
      nameLost: () => heard.push('name lost'),
      catalogueChanged: (owner) => heard.push(`catalogue ${owner}`),
      outputsOf: () => null,
      crashed: (error) => crashes.push(error),
    };
    const driver = new Driver({
      transport,
      security: options.security ?? plain,
      compressedBytesMin: options.compressedBytesMin ?? 0,
      receiveBufferBytes: 1,
      streamTimeoutMs: options.streamTimeoutMs ?? 5_000,
      bind: { ip: '10.0.0.1', port: 0 },
      createEngine: () => engine,
      now: processNow,
      listener,
    });
    drivers.push(driver);
    const address = await driver.open();
    driver.start();
    return { driver, engine, transport, address, heard, crashes };
  }

  return { node, drivers, network: () => network };
}

/** Lets `outputs` happen, as if a command had caused them. */
export function perform({ driver, engine }: Node, outputs: readonly Output[]): void {
  const before = engine.react;
  engine.react = (input, now) => (input.kind === 'command' ? outputs : before(input, now));
  driver.command(0, { kind: 'leave' });
  engine.react = before;
}

export const exchange = (to: Address, over: Partial<Extract<Output, { kind: 'exchange' }>> = {}) =>
  ({
    kind: 'exchange',
    exchange: 1,
    to,
    request: ping(1),
    expectsReply: true,
    timeoutMs: 5_000,
    ...over,
  }) as const;
