import { expect, it } from 'vitest';

import { Registered } from '../../../src/checks/registered.ts';
import { serviceRecordBytes } from '../../../src/wire/service-record.ts';
import { instanceAt } from '../../support/fakes/fake-registry.ts';

it('a check in panic mode gets “(timed out)” in its notes only if the record has room', () => {
  const summary = { name: 'db', status: 'warning', notes: 'Pings.' } as const;
  const record = {
    ...instanceAt({ port: 80 }),
    meta: new Map(),
    taggedAddresses: new Map(),
    checks: [summary],
  };
  const check = { spec: summary, summary, isInPanicMode: true };
  const notesWith = (freeBytes: number) => {
    const recordBytesMax = serviceRecordBytes(record) + freeBytes;
    return new Registered({ record, checks: [], recordBytesMax }, [check as never]).record.checks[0]
      ?.notes;
  };
  expect([notesWith(0), notesWith(12)]).toEqual(['Pings.', 'Pings. (timed out)']);
});
