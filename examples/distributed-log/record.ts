/** A log record and its encoding as one line of JSON. Files, replication and readers all use this encoding. */

export interface LogRecord {
  /**
   * Identifies the process that accepted the record: the server's name and a random suffix. Each start is a new origin,
   * so no offset is used twice, even if the server has lost its files.
   */
  readonly origin: string;
  /** The position of the record in the log of its origin. Offsets start at 0 and have no gaps. */
  readonly offset: number;
  /** The id of the producer. Together with `sequence`, it identifies a record that was sent twice. */
  readonly producer: string;
  readonly sequence: number;
  readonly body: string;
}

/** What a producer sends. */
export type NewRecord = Pick<LogRecord, 'producer' | 'sequence' | 'body'>;

/** The location of a record. */
export type Place = Pick<LogRecord, 'origin' | 'offset'>;

/** How many records of each origin a server has. A copy is always a prefix of the origin's log. */
export type Offsets = ReadonlyMap<string, number>;

/** The longest body of a record, in characters. */
export const bodyLengthMax = 16_384;

// Validated strictly, because an origin comes from other servers and becomes a file name.
const originPattern = /^[a-z0-9][a-z0-9-]{0,62}\.[0-9a-f]{12}$/;
const producerPattern = /^[\w.-]{1,100}$/;

/** Encodes a record as one line, including the line break. */
export function lineOf({ origin, offset, producer, sequence, body }: LogRecord): string {
  return `${JSON.stringify({ origin, offset, producer, sequence, body })}\n`;
}

/** Parses a line. Returns `undefined` for an invalid line, such as one that a killed server left incomplete. */
export function parseRecord(line: string): LogRecord | undefined {
  const value = parseObject(line);
  const record = value && parseNewRecord(value);
  if (value === undefined || record === undefined) return undefined;
  const { origin, offset } = value;
  return isOrigin(origin) && isCount(offset) ? { origin, offset, ...record } : undefined;
}

/** Parses several lines. Throws if a line is invalid. */
export function parseRecords(text: string): readonly LogRecord[] {
  return text
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => {
      const record = parseRecord(line);
      if (record === undefined) throw new Error(`not a record: ${line.slice(0, 80)}`);
      return record;
    });
}

export function parseNewRecord(value: Readonly<Record<string, unknown>>): NewRecord | undefined {
  const { producer, sequence, body } = value;
  if (typeof producer !== 'string' || !producerPattern.test(producer)) return undefined;
  if (!isCount(sequence)) return undefined;
  if (typeof body !== 'string' || body.length > bodyLengthMax) return undefined;
  return { producer, sequence, body };
}

export function parseOffsets(value: unknown): Offsets | undefined {
  if (typeof value !== 'object' || value === null) return undefined;
  const offsets = new Map<string, number>();
  for (const [origin, offset] of Object.entries(value)) {
    if (!isOrigin(origin) || !isCount(offset)) return undefined;
    offsets.set(origin, offset);
  }
  return offsets;
}

export function parseObject(text: string): Readonly<Record<string, unknown>> | undefined {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === 'object' && value !== null ? { ...value } : undefined;
  } catch {
    return undefined;
  }
}

export function isOrigin(value: unknown): value is string {
  return typeof value === 'string' && originPattern.test(value);
}

function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && Number(value) >= 0;
}
