/** Encodes the payload of the ack that answers a ping: a version byte and the answering node's network coordinate. */

import type { Coordinate } from '../coordinates/coordinate.ts';
import { MsgpackReader } from './msgpack-reader.ts';
import { MsgpackWriter } from './msgpack-writer.ts';
import { float, goList } from './shape.ts';
import { goStruct, named, readOrNothing, writeTyped } from './struct.ts';

/** The format version of an ack's payload. No other version exists. */
const pingVersion = 1;

const coordinateShape = goStruct({
  vec: named('Vec', goList(float)),
  error: named('Error', float),
  adjustment: named('Adjustment', float),
  height: named('Height', float),
});

const writer = new MsgpackWriter();

/** Encodes a network coordinate as the payload of an ack, starting with the version byte. */
export function encodeCoordinate(coordinate: Coordinate): Uint8Array {
  writer.reset();
  writeTyped(writer, pingVersion, coordinateShape, coordinate);
  return writer.finishMessage();
}

/**
 * Reads the coordinate in the payload of an ack. Returns `undefined` for an unknown version or invalid bytes. The
 * caller must validate the coordinate, because it may have any number of dimensions and may contain NaN or infinity.
 */
export function decodeCoordinate(payload: Uint8Array): Coordinate | undefined {
  if (payload[0] !== pingVersion) return undefined;
  const read = readOrNothing(() => coordinateShape.read(new MsgpackReader(payload, 1)));
  return read && { ...read, vec: read.vec ?? [] };
}
