/** Reads Serf's state, which memberlist carries in the "user state" field of a push/pull message. */

import type { Bytes, Uint64 } from '../model/message.ts';
import type { EventSlot, SerfState } from '../model/serf-message.ts';
import { fieldCount, StructFields } from './fields.ts';
import { readList, readMap, readText, readTime } from './msgpack-containers.ts';
import type { MsgpackReader } from './msgpack-reader.ts';

// Fields are listed in Go's order of declaration. The order matters if a struct arrives as an array.
const stateFields = new StructFields(
  'LTime',
  'StatusLTimes',
  'LeftMembers',
  'EventLTime',
  'Events',
  'QueryLTime',
);
const slotFields = new StructFields('LTime', 'Events');
const slotEventFields = new StructFields('Name', 'Payload');

export function readState(reader: MsgpackReader): SerfState {
  let time: Uint64 = 0;
  let statusTimes: SerfState['statusTimes'] = null;
  let leftMembers: SerfState['leftMembers'] = null;
  let eventTime: Uint64 = 0;
  let events: SerfState['events'] = null;
  let queryTime: Uint64 = 0;
  const shape = reader.struct();
  for (let index = 0; index < fieldCount(shape); index += 1) {
    switch (reader.field(stateFields, shape, index)) {
      case 'EventLTime':
        eventTime = reader.uint64();
        break;
      case 'Events':
        events = readSlots(reader);
        break;
      case 'LTime':
        time = reader.uint64();
        break;
      case 'LeftMembers':
        leftMembers = readList(reader, readText);
        break;
      case 'QueryLTime':
        queryTime = reader.uint64();
        break;
      case 'StatusLTimes':
        statusTimes = readMap(reader, readTime);
        break;
      default:
        reader.skip();
    }
  }
  return { kind: 'serf-state', time, statusTimes, leftMembers, eventTime, events, queryTime };
}

/** Reads each run of empty slots in one step, because most slots are usually empty. */
function readSlots(reader: MsgpackReader): SerfState['events'] {
  const length = reader.list();
  if (length < 0) return null;
  const slots: (EventSlot | null)[] = [];
  while (slots.length < length) {
    const start = slots.length;
    slots.length += reader.nils(length - start);
    if (slots.length > start) slots.fill(null, start);
    else slots.push(readSlot(reader));
  }
  return slots;
}

function readSlot(reader: MsgpackReader): EventSlot {
  let time: Uint64 = 0;
  let events: EventSlot['events'] = null;
  const shape = reader.struct();
  for (let index = 0; index < fieldCount(shape); index += 1) {
    switch (reader.field(slotFields, shape, index)) {
      case 'Events':
        events = readList(reader, readSlotEvent);
        break;
      case 'LTime':
        time = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return { time, events };
}

function readSlotEvent(reader: MsgpackReader): { name: string; payload: Bytes | null } {
  let name = '';
  let payload: Bytes | null = null;
  const shape = reader.struct();
  for (let index = 0; index < fieldCount(shape); index += 1) {
    switch (reader.field(slotEventFields, shape, index)) {
      case 'Name':
        name = reader.text();
        break;
      case 'Payload':
        payload = reader.bytesOrNull();
        break;
      default:
        reader.skip();
    }
  }
  return { name, payload };
}
