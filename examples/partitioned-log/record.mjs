// A record is one line, on disk and between servers: a checksum, then key, id, body and time as JSON, with tabs between
// them. A stored record may lack the time.
import { hash } from 'node:crypto';
import { crc32 } from 'node:zlib';

const tab = 9;
const checksumBytes = 8;
const batchBytes = 1024 * 1024;

function checksumOf(data) {
  return crc32(data).toString(16).padStart(checksumBytes, '0');
}

export function encode({ key, id, body, time = 0 }) {
  const rest = `\t${JSON.stringify(key)}\t${JSON.stringify(id)}\t${JSON.stringify(body)}\t${time}\n`;
  return Buffer.from(checksumOf(rest) + rest);
}

function decode(line) {
  const fields = line.toString().split('\t').slice(1);
  const [key, id, body, time = 0] = fields.map((field) => JSON.parse(field));
  return { key, id, body, time };
}

/** The records of one key, oldest first. A record that a client has sent twice keeps its first place. */
export function recordsOf(lines) {
  // Records without a time keep the order of their file.
  const byTime = (a, b) => a.time - b.time || (a.time && Number(a.id > b.id) - Number(a.id < b.id));
  const records = new Map();
  for (const { key, id, body } of lines.map(decode).sort(byTime)) {
    if (!records.has(id)) records.set(id, { key, id, body });
  }
  return [...records.values()];
}

export function isIntact(line) {
  return line.toString('latin1', 0, checksumBytes) === checksumOf(line.subarray(checksumBytes));
}

/** The key, id and time of a record, as one string. Two lines with the same name are copies of each other. */
export function nameOf(line) {
  const idEnd = line.indexOf(tab, line.indexOf(tab, checksumBytes + 1) + 1);
  const last = line.lastIndexOf(tab);
  const time = last === idEnd ? '' : line.toString('latin1', last, line.length - 1);
  return line.toString('utf8', checksumBytes + 1, idEnd) + time;
}

/** The sum of these numbers identifies a set of records, in any order. Sums of CRCs would collide too easily. */
export function hashOf(name) {
  return BigInt(`0x${hash('sha256', name)}`);
}

export function hasKey(line, key) {
  return nameOf(line).startsWith(`${JSON.stringify(key)}\t`);
}

/** Splits bytes into lines, without the cost of a stream. */
export function* linesIn(bytes) {
  let start = 0;
  for (let end = bytes.indexOf(10); end !== -1; end = bytes.indexOf(10, start)) {
    yield bytes.subarray(start, end + 1);
    start = end + 1;
  }
}

/** Splits a stream of bytes into lines. Drops a last line that has no end. */
export async function* linesOf(chunks) {
  const unfinished = [];
  for await (const chunk of chunks) {
    let start = 0;
    for (const line of linesIn(chunk)) {
      yield Buffer.concat([...unfinished.splice(0), line]);
      start += line.length;
    }
    unfinished.push(chunk.subarray(start));
  }
}

/** Joins lines into batches of about a megabyte, so that a partition of any size moves in little memory. */
export async function* batchesOf(lines) {
  let batch = [];
  let bytes = 0;
  for await (const line of lines) {
    batch.push(line);
    bytes += line.length;
    if (bytes < batchBytes) continue;
    yield Buffer.concat(batch);
    batch = [];
    bytes = 0;
  }
  if (bytes > 0) yield Buffer.concat(batch);
}
