// A record is one line, on disk and between servers: a checksum, then key, id and body as JSON, with tabs between them.
import { crc32 } from 'node:zlib';

const checksumBytes = 8;
const batchBytes = 1024 * 1024;

function checksumOf(data) {
  return crc32(data).toString(16).padStart(checksumBytes, '0');
}

export function encode({ key, id, body }) {
  const rest = `\t${JSON.stringify(key)}\t${JSON.stringify(id)}\t${JSON.stringify(body)}\n`;
  return Buffer.from(checksumOf(rest) + rest);
}

export function decode(line) {
  const fields = line.toString().split('\t').slice(1);
  const [key, id, body] = fields.map((field) => JSON.parse(field));
  return { key, id, body };
}

export function isIntact(line) {
  return line.toString('latin1', 0, checksumBytes) === checksumOf(line.subarray(checksumBytes));
}

/** The key and id of a record, as one string. Two records with the same name are the same record. */
export function nameOf(line) {
  return line.toString('utf8', checksumBytes + 1, line.lastIndexOf('\t'));
}

export function hasKey(line, key) {
  return nameOf(line).startsWith(`${JSON.stringify(key)}\t`);
}

/** Splits a stream of bytes into lines. Drops a last line that has no end. */
export async function* linesOf(chunks) {
  let unfinished = [];
  for await (const chunk of chunks) {
    let start = 0;
    for (let end = chunk.indexOf(10); end !== -1; end = chunk.indexOf(10, start)) {
      yield Buffer.concat([...unfinished, chunk.subarray(start, end + 1)]);
      unfinished = [];
      start = end + 1;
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
