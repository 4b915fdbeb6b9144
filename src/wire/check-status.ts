/** Encodes the name and status of a health check. Both fields are used in service records and in check outputs. */

import type { CheckStatus } from '../model/services/service.ts';
import { limits } from './limits.ts';
import type { Shape } from './shape.ts';
import { textBytes } from './text.ts';
import { assertSendable } from './wire-error.ts';

const statuses: readonly CheckStatus[] = ['passing', 'warning', 'critical'];

export const checkName: Shape<string> = {
  read: (reader) => reader.textAtMost(limits.checkNameBytesMax),
  write: (writer, name) => {
    assertSendable(textBytes(name) <= limits.checkNameBytesMax, `a check named ${name}`);
    writer.text(name);
  },
};

/**
 * Encodes a health check's status. An unknown status (from a newer Folkmoot) is read as critical, so that the service
 * gets no traffic.
 */
export const checkStatus: Shape<CheckStatus> = {
  read: (reader) => statuses[reader.safeUint()] ?? 'critical',
  write: (writer, status) => {
    writer.uint(statuses.indexOf(status), statuses.length - 1);
  },
};
