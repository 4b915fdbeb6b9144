// Exchanges records with one peer after the other, and tells when a peer has a copy.
import { EventEmitter, once } from 'node:events';
import { request } from 'node:http';
import { json } from 'node:stream/consumers';
import { formatAddress } from 'folkmoot';

const exchangeEveryMs = 500;
const exchangesAtOnceMax = 2;
const aloneMsMax = 5_000;

export class Replication {
  isLeaving = false;
  #store;
  #peers = new Set();
  #changes = new EventEmitter().setMaxListeners(0);
  #turn = 0;
  #running = 0;

  constructor(store) {
    this.#store = store;
    setInterval(() => void this.#exchangeWithNext(), exchangeEveryMs).unref();
  }

  /** Keeps a peer until `signal` is aborted. */
  addPeer({ node, address, port }, signal) {
    console.log(`following ${node}`);
    const url = `http://${formatAddress({ ip: address, port })}/sync`;
    const peer = { url, signal, counts: {}, isHandOver: false };
    this.#peers.add(peer);
    signal.addEventListener('abort', () => {
      this.#peers.delete(peer);
      this.#changes.emit('change');
    });
  }

  /** Resolves to `true` when a peer has at least these counts, or to `false` if no peer turns up. */
  async isCopied(counts) {
    const hasAll = (peer) =>
      Object.entries(counts).every(([origin, count]) => (peer.counts[origin] ?? 0) >= count);
    // What a peer said before the hand-over does not count, because that peer may be stopping too.
    const isSafe = (peer) => peer.isHandOver === this.isLeaving && hasAll(peer);
    while (![...this.#peers].some(isSafe)) {
      const isAlone = this.#peers.size === 0;
      if (isAlone && this.isLeaving) return false;
      const signal = isAlone ? AbortSignal.timeout(aloneMsMax) : undefined;
      try {
        await once(this.#changes, 'change', { signal });
      } catch {
        return false;
      }
    }
    return true;
  }

  /** Waits until a peer that stays has all records. */
  async handOver() {
    this.isLeaving = true;
    await this.isCopied(this.#store.counts());
  }

  async #exchangeWithNext() {
    if (this.#peers.size === 0 || this.#running >= exchangesAtOnceMax) return;
    const peer = [...this.#peers][this.#turn % this.#peers.size];
    this.#turn += 1;
    this.#running += 1;
    try {
      await this.#exchange(peer);
    } catch (error) {
      console.error(error.message);
    }
    this.#running -= 1;
    this.#changes.emit('change');
  }

  /** Sends this server's own records, or all of them in a hand-over, and gets what this server lacks in return. */
  async #exchange(peer) {
    const isHandOver = this.isLeaving;
    const origins = isHandOver ? undefined : [this.#store.self];
    const reply = await post(peer, this.#store.messageFor(peer.counts, origins));
    this.#store.merge(reply.records);
    peer.counts = reply.counts;
    peer.isHandOver = isHandOver;
  }
}

async function post({ url, signal }, message) {
  const response = await new Promise((resolve, reject) => {
    const outgoing = request(url, { method: 'POST', signal }, resolve);
    outgoing.on('error', reject);
    outgoing.end(JSON.stringify(message));
  });
  const reply = await json(response);
  if (response.statusCode !== 200) throw new Error(`${url}: ${JSON.stringify(reply)}`);
  return reply;
}
