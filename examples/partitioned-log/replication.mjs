// What one server asks of the holders of a partition: to store a record, to read a key, and to even out two copies.
import { buffer, json } from 'node:stream/consumers';
import { setTimeout as pause } from 'node:timers/promises';
import { formatAddress } from 'folkmoot';
import { batchesOf, decode, encode, linesOf, nameOf } from './record.mjs';

const attemptMs = 5_000;
const pauseMsMax = 1_000;
const patienceMs = 30_000;

/** Resolves when all holders, and at least `copies`, have the record on their disks. */
export async function write(partitions, record) {
  const body = encode(record);
  const partition = partitions.partitionOf(record.key);
  // If each attempt appended the record again, one full disk would fill the disk of the other holder.
  const done = new Set();
  await askHolders(partitions, partition, partitions.copies, async (holder, signal) => {
    // A holder that has restarted has another epoch, and may have another disk.
    const name = `${holder.node} ${holder.epoch}`;
    if (done.has(name)) return;
    await buffer(await call(holder, 'append', { partition }, { body, signal }));
    done.add(name);
  });
}

/** A new holder may lack the latest records until `sync` has run, so a read merges all copies. */
export async function read(partitions, key) {
  const partition = partitions.partitionOf(key);
  const records = new Map();
  await askHolders(partitions, partition, 1, async (holder, signal) => {
    const answer = await call(holder, 'read', { partition, key }, { signal });
    for await (const line of linesOf(answer)) records.set(nameOf(line), decode(line));
  });
  return [...records.values()];
}

/** Appends the records that a holder has and the file lacks. An interrupted copy thus continues where it ended. */
export async function fetchMissing(file, holder, signal) {
  const { partition } = file;
  const body = JSON.stringify([...(await file.names())]);
  const answer = await call(holder, 'missing', { partition }, { body, signal });
  for await (const batch of batchesOf(linesOf(answer))) await file.append(batch);
}

/** Sends a holder the records that the file has and the holder lacks. */
export async function sendMissing(file, holder, signal) {
  const { partition } = file;
  const names = await json(await call(holder, 'names', { partition }, { signal }));
  for await (const body of batchesOf(file.linesExcept(names))) {
    await buffer(await call(holder, 'append', { partition }, { body, signal }));
  }
}

/** Asks all holders. Tries again if they are too few, if one fails, or if they change meanwhile. */
async function askHolders(partitions, partition, holdersMin, ask) {
  const deadline = performance.now() + patienceMs;
  const namesOf = (holders) => holders.map(({ node }) => node).join();
  for (let pauseMs = 100; ; pauseMs = Math.min(2 * pauseMs, pauseMsMax)) {
    const holders = partitions.holdersOfPartition(partition);
    const attempt = new AbortController();
    const timer = setTimeout(() => attempt.abort(), attemptMs);
    try {
      if (holders.length < holdersMin)
        throw new Error(`partition ${partition} has ${holders.length} holders`);
      const answers = holders.map((holder) => ask(holder, attempt.signal));
      // The next attempt must not begin while a slow holder is still working on this one.
      await Promise.allSettled(answers);
      await Promise.all(answers);
      if (namesOf(holders) === namesOf(partitions.holdersOfPartition(partition))) return;
    } catch (error) {
      if (performance.now() > deadline) throw error;
    } finally {
      clearTimeout(timer);
    }
    await pause(pauseMs);
  }
}

/** Calls a route below /copy on another server. Returns the body of the answer as a stream. */
async function call({ node, address, port }, route, query, { body, signal }) {
  const host = formatAddress({ ip: address, port });
  const url = `http://${host}/copy/${route}?${new URLSearchParams(query)}`;
  const response = await fetch(url, { method: 'POST', body, signal });
  if (!response.ok) throw new Error(`${node}: ${await response.text()}`);
  return response.body;
}
