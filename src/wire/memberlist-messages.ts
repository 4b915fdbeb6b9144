/** The layout of each memberlist message. Fields stand in Go's order of declaration, followed by Folkmoot's own. */

import type {
  Ack,
  Alive,
  Bytes,
  Dead,
  IndirectPing,
  Nack,
  NodeEntry,
  Ping,
  StreamError,
  Suspect,
} from '../model/messages/message.ts';
import { bool, byteString, bytesOrNull, int, text, uint8, uint16, uint32 } from './shape.ts';
import { extension, goMessage, goStruct, named, omitEmpty } from './struct.ts';

const sequence = named('SeqNo', uint32);
const incarnation = named('Incarnation', uint32);
const node = named('Node', text);
const address = named('Addr', byteString);
const port = named('Port', uint16);
const meta = named('Meta', bytesOrNull);
const versions = named('Vsn', bytesOrNull);
const from = named('From', text);
const tethers = extension('Tethers', uint8);
const replyTo = {
  sourceAddress: omitEmpty('SourceAddr', byteString),
  sourcePort: omitEmpty('SourcePort', uint16),
  sourceNode: omitEmpty('SourceNode', text),
};

export const ping = goMessage<Ping>('ping', {
  sequence,
  node,
  ...replyTo,
  tethers,
  // The padding only makes the packet larger, so the receiver skips it.
  padding: extension<Bytes>('Pad', {
    write: byteString.write,
    read: (reader): undefined => {
      reader.skip();
    },
  }),
});

export const indirectPing = goMessage<IndirectPing>('indirect-ping', {
  sequence,
  target: named('Target', byteString),
  port,
  node,
  nack: named('Nack', bool),
  ...replyTo,
});

export const ack = goMessage<Ack>('ack', {
  sequence,
  payload: named('Payload', bytesOrNull),
  tethers,
});

export const nack = goMessage<Nack>('nack', { sequence });

export const suspect = goMessage<Suspect>('suspect', {
  incarnation,
  node,
  from,
  isProvisional: extension<true>('Provisional', {
    write: bool.write,
    read: (reader) => reader.bool() || undefined,
  }),
});

export const alive = goMessage<Alive>('alive', {
  incarnation,
  node,
  address,
  port,
  meta,
  versions,
});

export const dead = goMessage<Dead>('dead', { incarnation, node, from });

export const error = goMessage<StreamError>('error', { text: named('Error', text) });

/** The node entries follow this header, and then the user state. */
export const pushPullHeader = goStruct({
  nodeCount: named('Nodes', int),
  userBytes: named('UserStateLen', int),
  join: named('Join', bool),
});

export const nodeEntry = goStruct<NodeEntry>({
  name: named('Name', text),
  address,
  port,
  meta,
  incarnation,
  state: named('State', int),
  versions,
});

/** On a stream, the payload of a user message follows this header. */
export const userHeader = goStruct({ userBytes: named('UserMsgLen', int) });
