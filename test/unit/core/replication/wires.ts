/** A few engines with registries, and wires between them that a test can cut and listen to. */

import { capabilityOf } from '../../../../src/catalogue/capability.ts';
import { catalogueDefaults } from '../../../../src/catalogue/settings.ts';
import type { CatalogueLimits } from '../../../../src/catalogue/settings.ts';
import type { CatalogueView } from '../../../../src/catalogue/view.ts';
import type { EngineOptions } from '../../../../src/core/options.ts';
import type { CommandResult, Output } from '../../../../src/core/output.ts';
import type {
  CatalogueMessage,
  OwnerDelta,
} from '../../../../src/model/messages/catalogue-message.ts';
import type { Alive } from '../../../../src/model/messages/message.ts';
import { seededRandom } from '../../../../src/utils/random.ts';
import { codec } from '../../../../src/wire/codec.ts';
import { openPacket } from '../../../../src/wire/packet.ts';
import { Harness } from '../../../support/engine/harness.ts';
import type { Call } from '../../../support/engine/harness.ts';
import { addressOf, alive } from '../../../support/engine/messages.ts';

const plain = { keyring: undefined, label: '' };

export const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

/** That `name` is up, with a registry of this epoch. */
export function capable(name: string, epoch: number, incarnation = 1): Alive {
  const meta = codec.encodeTags(new Map([['rg', capabilityOf(epoch)]]));
  return alive(name, incarnation, { meta });
}

export function openRegistry(
  node: Harness,
  epoch: number,
  limits: Partial<CatalogueLimits> = {},
): Call {
  const start = { epoch, limits: { ...catalogueDefaults, ...limits } };
  return node.command({ kind: 'open-catalogue', start });
}

/** Sets services to texts (`null`: deletes them). */
export function put(
  node: Harness,
  services: Readonly<Record<string, string | null>>,
  awaitSpread = false,
): Call {
  const changes = Object.entries(services).map(([id, text]) => {
    return { id, body: text === null ? null : bytes(text) };
  });
  return node.command({ kind: 'put-services', services: changes, awaitSpread });
}

export function viewOf(node: Harness): CatalogueView {
  const { catalogue } = node.engine;
  if (catalogue === undefined) throw new Error('the catalogue is not open');
  return catalogue;
}

/** What a node knows of an owner's services. */
export function known(node: Harness, owner: string): Record<string, string> {
  const entries = viewOf(node).since(owner, undefined)?.entries ?? [];
  const texts = entries.map(({ id, body }) => [id, new TextDecoder().decode(body ?? undefined)]);
  return Object.fromEntries(texts) as Record<string, string>;
}

/** The complete state of an owner with these services, each a change of its own. */
export function complete(
  owner: string,
  epoch: number,
  services: Readonly<Record<string, string>>,
): OwnerDelta {
  const entries = Object.entries(services).map(([id, text], index) => {
    return { id, version: index + 1, time: 1, body: bytes(text) };
  });
  return { owner, epoch, from: 0, to: entries.length, entries };
}

export function outcome(result: CommandResult | undefined): unknown {
  return result?.ok === true ? result.value : result?.error;
}

/** The messages of the side channel that a node sent in packets. */
export function catalogueSent<K extends CatalogueMessage['kind']>(
  node: Harness,
  kind: K,
): Extract<CatalogueMessage, { kind: K }>[] {
  return node.sentOf(kind) as Extract<CatalogueMessage, { kind: K }>[];
}

/** What a node asks for on streams. */
export function pulls(node: Harness): { exchange: number; message: CatalogueMessage }[] {
  return node.exchanges().flatMap(({ exchange, request }) => {
    const decoded = request.kind === 'user' ? codec.decodeSerf(request.payload) : undefined;
    return decoded?.ok === true && decoded.value.kind === 'catalogue-pull'
      ? [{ exchange, message: decoded.value }]
      : [];
  });
}

/** Hands in the answer to a pull. */
export function answerPull(node: Harness, exchange: number, deltas: readonly OwnerDelta[]): void {
  const payload = codec.encodeSerf({ kind: 'catalogue-deltas', deltas });
  node.input({ kind: 'exchange-replied', exchange, message: { kind: 'user', payload } });
}

/** What a node answers to a pull. */
export function askFor(
  node: Harness,
  pull: Omit<Extract<CatalogueMessage, { kind: 'catalogue-pull' }>, 'kind'>,
): readonly OwnerDelta[] {
  const payload = codec.encodeSerf({ kind: 'catalogue-pull', ...pull });
  const outputs = node.input({
    kind: 'stream-request',
    stream: 9,
    from: addressOf('z'),
    message: { kind: 'user', payload },
  });
  const reply = outputs.find((output) => output.kind === 'stream-reply')?.message;
  const decoded = reply?.kind === 'user' ? codec.decodeSerf(reply.payload) : undefined;
  if (decoded?.ok !== true || decoded.value.kind !== 'catalogue-deltas') {
    throw new Error('a pull was not answered by deltas');
  }
  return decoded.value.deltas;
}

/** Nodes that hear each other, but for what is cut; time passes for all of them together. */
export class Wires {
  readonly nodes = new Map<string, Harness>();
  /** Whether a packet, or with `isStream` a stream, gets through. */
  passes: (from: string, to: string, isStream: boolean) => boolean = () => true;
  readonly #carried = new Map<string, number>();

  constructor(names: readonly string[], options: Partial<EngineOptions> = {}) {
    for (const [index, name] of names.entries()) this.add(name, index, options);
  }

  node(name: string): Harness {
    const node = this.nodes.get(name);
    if (node === undefined) throw new Error(`no node ${name}`);
    return node;
  }

  add(name: string, seed: number, options: Partial<EngineOptions> = {}): Harness {
    const random = seededRandom(seed + 1);
    const node = new Harness({ name, advertise: addressOf(name), ...options }, { random });
    node.now = Math.max(...[...this.nodes.values()].map(({ now }) => now), node.now);
    this.nodes.set(name, node);
    this.#carried.set(name, 0);
    for (const other of this.nodes.keys()) {
      if (other === name) continue;
      node.hear(other, this.#aliveOf(other));
      this.node(other).hear(name, this.#aliveOf(name));
    }
    return node;
  }

  /** Lets time pass, a millisecond at a time. */
  run(ms: number): void {
    for (let step = 0; step < ms; step += 1) {
      for (const node of this.nodes.values()) node.advance(1);
      this.#carry();
    }
  }

  #aliveOf(name: string): Alive {
    const self = this.node(name).member(name);
    return alive(name, self?.incarnation ?? 1, { meta: self?.meta ?? null });
  }

  #carry(): void {
    for (const [name, node] of this.nodes) {
      const from = this.#carried.get(name) ?? 0;
      this.#carried.set(name, node.outputs.length);
      for (const output of node.outputs.slice(from)) this.#deliver(name, output);
    }
  }

  #deliver(from: string, output: Output): void {
    if (output.kind !== 'send' && output.kind !== 'exchange') return;
    const to = [...this.nodes.keys()].find((name) => addressOf(name).ip === output.to.ip);
    if (to === undefined) return;
    const isStream = output.kind === 'exchange';
    if (!this.passes(from, to, isStream)) {
      if (isStream) this.#fail(from, output.exchange);
      return;
    }
    if (output.kind === 'send') {
      this.node(to).hear(from, ...openPacket(output.message, plain).messages);
      return;
    }
    const outputs = this.node(to).input({
      kind: 'stream-request',
      stream: output.exchange,
      from: { ...addressOf(from), port: 40_000 },
      message: output.request,
    });
    const reply = outputs.find((each) => each.kind === 'stream-reply');
    if (reply?.message === null || reply?.message === undefined) return;
    const { message } = reply;
    this.node(from).input({ kind: 'exchange-replied', exchange: output.exchange, message });
  }

  #fail(from: string, exchange: number): void {
    const failure = { reason: 'refused', text: 'cut' } as const;
    this.node(from).input({ kind: 'exchange-failed', exchange, failure });
  }
}

export const epoch = 1_763_000_000_000;
export const deltas = (...all: OwnerDelta[]) =>
  ({ kind: 'catalogue-deltas', deltas: all }) as const;

/** A node with an open registry that knows `b`, which has one as well; it has asked `b` for everything. */
export function withPeer(limits: Partial<CatalogueLimits> = {}): Harness {
  const node = new Harness({ probeIntervalMs: 1e9 });
  node.hear('b', capable('b', epoch));
  openRegistry(node, epoch, limits);
  node.advance(60);
  const [pull] = pulls(node);
  if (pull !== undefined) answerPull(node, pull.exchange, []);
  node.advance(60);
  node.clear();
  return node;
}
