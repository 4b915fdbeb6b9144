/** Encodes the payload of the ack that answers a ping: a version byte and the answering node's network coordinate. */

import type { Coordinate } from '../coordinates/coordinate.ts';
import { encodeHead, encodeKey, fieldCount, StructFields } from './fields.ts';
import { readList } from './msgpack-containers.ts';
import { MsgpackReader } from './msgpack-reader.ts';
import { MsgpackWriter } from './msgpack-writer.ts';
import { readOrNothing } from './struct.ts';

/** The format version of an ack's payload. No other version exists. */
const pingVersion = 1;

const coordinateHead = encodeHead(pingVersion, 4, 'Adjustment');
const errorKey = encodeKey('Error');
const heightKey = encodeKey('Height');
const vecKey = encodeKey('Vec');
const coordinateFields = new StructFields('Vec', 'Error', 'Adjustment', 'Height');

const writer = new MsgpackWriter();

/** Encodes a network coordinate as the payload of an ack, starting with the version byte. */
export function encodeCoordinate({ vec, error, adjustment, height }: Coordinate): Uint8Array {
  writer.reset();
  writer.plain(coordinateHead);
  writer.float(adjustment);
  writer.plain(errorKey);
  writer.float(error);
  writer.plain(heightKey);
  writer.float(height);
  writer.plain(vecKey);
  writer.list(vec.length);
  for (const component of vec) writer.float(component);
  return writer.finishMessage();
}

/**
 * Reads the coordinate in the payload of an ack. Returns `undefined` for an unknown version or invalid bytes. The
 * caller must validate the coordinate, because it may have any number of dimensions and may contain NaN or infinity.
 */
export function decodeCoordinate(payload: Uint8Array): Coordinate | undefined {
  if (payload[0] !== pingVersion) return undefined;
  return readOrNothing(() => readCoordinate(new MsgpackReader(payload, 1)));
}

function readCoordinate(reader: MsgpackReader): Coordinate {
  let vec: readonly number[] = [];
  let error = 0;
  let adjustment = 0;
  let height = 0;
  const shape = reader.struct();
  for (let index = 0; index < fieldCount(shape); index += 1) {
    switch (reader.field(coordinateFields, shape, index)) {
      case 'Adjustment':
        adjustment = reader.float();
        break;
      case 'Error':
        error = reader.float();
        break;
      case 'Height':
        height = reader.float();
        break;
      case 'Vec':
        vec = readList(reader, readFloat) ?? [];
        break;
      default:
        reader.skip();
    }
  }
  return { vec, error, adjustment, height };
}

function readFloat(reader: MsgpackReader): number {
  return reader.float();
}
