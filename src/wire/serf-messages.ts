/** The layout of each Serf message. Fields stand in Go's order of declaration. */

import type {
  ConflictMember,
  EventSlot,
  JoinIntent,
  KeyRequest,
  KeyResponse,
  LeaveIntent,
  Query,
  QueryResponse,
  SerfState,
  UserEventMessage,
} from '../model/messages/serf-message.ts';
import {
  bool,
  byteString,
  bytesOrNull,
  goList,
  goMap,
  goPointer,
  int,
  int64,
  text,
  uint8,
  uint16,
  uint32,
  uint64,
} from './shape.ts';
import { extension, goMessage, goStruct, named } from './struct.ts';

const time = named('LTime', uint64);
const name = named('Name', text);
const payload = named('Payload', bytesOrNull);

export const joinIntent = goMessage<JoinIntent>('join-intent', { time, node: named('Node', text) });

export const leaveIntent = goMessage<LeaveIntent>('leave-intent', {
  time,
  node: named('Node', text),
  prune: named('Prune', bool),
});

export const userEvent = goMessage<UserEventMessage>('user-event', {
  time,
  name,
  payload,
  coalesce: named('CC', bool),
});

const eventSlot = goStruct<EventSlot>({
  time,
  events: named('Events', goList(goStruct({ name, payload }))),
});

/** Memberlist carries this as the "user state" of a push/pull. */
export const state = goMessage<SerfState>('serf-state', {
  time,
  statusTimes: named('StatusLTimes', goMap(uint64)),
  leftMembers: named('LeftMembers', goList(text)),
  eventTime: named('EventLTime', uint64),
  events: named('Events', goList(goPointer(eventSlot))),
  queryTime: named('QueryLTime', uint64),
});

export const query = goMessage<Query>('query', {
  time,
  id: named('ID', uint32),
  address: named('Addr', byteString),
  port: named('Port', uint16),
  sourceNode: named('SourceNode', text),
  filters: named('Filters', goList(byteString)),
  flags: named('Flags', uint32),
  relayFactor: named('RelayFactor', uint8),
  timeoutNs: named('Timeout', int64),
  name,
  payload,
});

export const queryResponse = goMessage<QueryResponse>('query-response', {
  time,
  id: named('ID', uint32),
  from: named('From', text),
  flags: named('Flags', uint32),
  payload,
});

export const conflictMember = goPointer(
  goStruct<ConflictMember>({
    name,
    address: named('Addr', bytesOrNull),
    port: named('Port', uint16),
    tags: named('Tags', goMap(text)),
    status: named('Status', int),
    protocolMin: named('ProtocolMin', uint8),
    protocolMax: named('ProtocolMax', uint8),
    protocolCurrent: named('ProtocolCur', uint8),
    delegateMin: named('DelegateMin', uint8),
    delegateMax: named('DelegateMax', uint8),
    delegateCurrent: named('DelegateCur', uint8),
  }),
);

export const keyRequest = goMessage<KeyRequest>('key-request', { key: named('Key', bytesOrNull) });

export const keyResponse = goMessage<KeyResponse>('key-response', {
  result: named('Result', bool),
  message: named('Message', text),
  keys: named('Keys', goList(text)),
  primaryKey: named('PrimaryKey', text),
  wasStartedWith: extension('StartedWith', bool),
});

const udpAddress = goStruct({
  destinationAddress: named('IP', bytesOrNull),
  destinationPort: named('Port', int),
  destinationZone: named('Zone', text),
});

/** The relayed message follows this header. */
export const relayHeader = goStruct({
  destination: named('DestAddr', udpAddress),
  destinationName: named('DestName', text),
});
