/** How the checks of a service start after a client's edit. */

import { expect, it } from 'vitest';

import type { CheckStart } from '../../../../src/checks/check-spec.ts';
import { startsOf } from '../../../../src/registry/own-services/check-starts.ts';
import type { NamedCheck } from '../../../../src/registry/own-services/registration-types.ts';
import type { SavedService } from '../../../../src/registry/own-services/saved-service.ts';

const beat = { name: 'beat', id: 'web:beat', ttlMs: 10_000 };
const port = { name: 'port', id: 'web:port', tcp: true } as const;
const web: SavedService = {
  input: { service: 'web', id: 'web-1', checks: [beat, port] },
  added: [],
  reports: [{ check: 'beat', status: 'warning', output: 'slow', at: 0 }],
  statuses: [{ check: 'port', status: 'passing' }],
};
const reported = { name: 'beat', status: 'warning', output: 'slow' } as const;

interface Row {
  readonly when: string;
  readonly service?: string;
  readonly id?: string;
  readonly kept?: readonly NamedCheck[];
  readonly sent?: readonly NamedCheck[];
  readonly now?: number;
  readonly starts: readonly CheckStart[];
}

it.each<Row>([
  { when: 'kept checks go on running', kept: [beat, port], starts: [] },
  { when: 'a new check has no history', sent: [{ name: 'new', ttlMs: 1 }], starts: [] },
  { when: 'a probe that is sent again goes on running', sent: [port], starts: [] },
  { when: 'a TTL that is sent again begins anew', sent: [beat], starts: [{ name: 'beat' }] },
  { when: 'the id finds a check, not the name', sent: [{ ...beat, id: 'other' }], starts: [] },
  {
    when: 'a renamed check keeps its status',
    sent: [{ ...port, name: 'socket' }],
    starts: [{ name: 'socket', status: 'passing' }],
  },
  {
    when: 'a check without an id is found by its name',
    sent: [{ name: 'web:port', tcp: true }],
    starts: [{ name: 'web:port', status: 'passing' }],
  },
  {
    when: 'checks that move to another id keep their status, with a whole TTL',
    id: 'web-2',
    sent: [beat, port],
    starts: [
      { ...reported, ttlLeftMs: 10_000 },
      { name: 'port', status: 'passing' },
    ],
  },
  {
    when: 'a check that is sent with a renamed service keeps its status, with a whole TTL',
    service: 'shop',
    sent: [beat],
    starts: [{ ...reported, ttlLeftMs: 10_000 }],
  },
  {
    when: 'the kept checks of a renamed service keep their status, and the rest of their TTL',
    service: 'shop',
    kept: [beat, port],
    starts: [
      { ...reported, ttlLeftMs: 6_000 },
      { name: 'port', status: 'passing' },
    ],
  },
  {
    when: 'a lapsed TTL of a renamed service is critical',
    service: 'shop',
    kept: [beat],
    now: 11_000,
    starts: [{ ...reported, status: 'critical', ttlLeftMs: 0 }],
  },
])('$when', ({ service = 'web', id = 'web-1', kept = [], sent = [], now = 4_000, starts }) => {
  const wanted = { service, id, checks: [...kept, ...sent] };
  expect(startsOf([web], { wanted, sent }, now)).toEqual(starts);
});
