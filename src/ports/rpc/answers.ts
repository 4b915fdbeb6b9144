/** Converts command results to and from Serf's field names. Both the RPC server and the RPC client use this file. */

import type { Coordinate } from '../../coordinates/coordinate.ts';
import type { KeyOperationResponse, ResponseOf } from './protocol.ts';

/** The result of a cluster-wide operation on the encryption keys. */
export interface RpcKeyReport {
  readonly messages: ReadonlyMap<string, string>;
  /** For the operation `list`: the number of members that have each key. Keys are in base64. */
  readonly keys: ReadonlyMap<string, number>;
  readonly nodes: number;
  readonly errors: number;
  readonly responses: number;
}

/** The result of an operation on the encryption keys. As in Serf, `keys` is `null` unless the operation is `list`. */
export interface BackendKeyReport extends Omit<RpcKeyReport, 'keys'> {
  /** The error message; empty if the operation succeeded on all members. */
  readonly error: string;
  readonly keys: RpcKeyReport['keys'] | null;
}

/** Builds the RPC response to an operation on the encryption keys. Pass `undefined` if the operation threw. */
export function keyResponse(given: BackendKeyReport | undefined): KeyOperationResponse {
  const report = given ?? none;
  return {
    Messages: report.messages,
    Keys: report.keys,
    NumNodes: report.nodes,
    NumErr: report.errors,
    NumResp: report.responses,
  };
}

const none: Omit<BackendKeyReport, 'error'> = {
  messages: new Map(),
  keys: null,
  nodes: 0,
  errors: 0,
  responses: 0,
};

export function keyReport(response: KeyOperationResponse): RpcKeyReport {
  return {
    messages: response.Messages ?? new Map(),
    keys: response.Keys ?? new Map(),
    nodes: response.NumNodes,
    errors: response.NumErr,
    responses: response.NumResp,
  };
}

type CoordinateResponse = ResponseOf<'get-coordinate'>;

/** Builds the response with a node's network coordinate. Pass `undefined` if the coordinate is not known. */
export function coordinateResponse(coordinate: Coordinate | undefined): CoordinateResponse {
  return {
    Coord: {
      Vec: coordinate?.vec ?? null,
      Error: coordinate?.error ?? 0,
      Adjustment: coordinate?.adjustment ?? 0,
      Height: coordinate?.height ?? 0,
    },
    Ok: coordinate !== undefined,
  };
}

export function coordinateOf({ Coord, Ok }: CoordinateResponse): Coordinate | undefined {
  if (!Ok) return undefined;
  const { Vec, Error: error, Adjustment: adjustment, Height: height } = Coord;
  return { vec: Vec ?? [], error, adjustment, height };
}
