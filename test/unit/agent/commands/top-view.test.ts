import { stripVTControlCharacters } from 'node:util';
import { expect, it } from 'vitest';
import { topText } from '../../../../src/agent/commands/top-view.ts';
import type { TopRecord } from '../../../../src/ports/rpc/extensions/top-command.ts';

const now = new Date(2026, 0, 31, 14, 3).getTime();

const many = <T>(count: number, make: (index: number) => T): readonly T[] =>
  Array.from({ length: count }, (_, index) => make(index));

const cause =
  'Its connections closed without a word, so web-1 looked twice and declared it failed. ';

const record: TopRecord = {
  observer: 'web-1',
  now,
  members: { alive: 90, suspect: 1, leaving: 0, left: 0, failed: 9 },
  ill: many(10, (index) => ({ name: `db-${index}`, status: 'failed', since: now - 86_400_000 })),
  services: { down: 1, degraded: 0, warning: 0, passing: 59 },
  worst: many(60, (index) => ({
    service: `service-${index}`,
    level: index === 0 ? 'down' : 'passing',
    usable: index,
    total: 60,
    trouble: index === 0 ? `db-1: ${'http critical, '.repeat(9)}` : '',
  })),
  steps: many(50, (index) => ({
    index,
    at: now,
    name: '\u001B[31mevil\n',
    status: 'failed',
    text: cause.repeat(3),
  })),
  freeze: '',
  avoided: many(20, (index) => ({
    id: 'web',
    node: `n${index}`,
    text: cause,
    callers: '\u001B[2J',
    since: now,
  })),
  avoidedCount: 20,
};

const textIn = (rows: number, columns: number): string =>
  topText(record, { colour: false, window: { rows, columns } });

it.each([
  [10, 80],
  [16, 60],
  [24, 80],
  [60, 120],
  [200, 300],
])('the screen of top fits into a window of %i lines and %i columns', (rows, columns) => {
  const lines = textIn(rows, columns).split('\n');
  expect(lines.length).toBeLessThan(rows);
  expect(Math.max(...lines.map((line) => line.length))).toBeLessThanOrEqual(columns);
});

it.each([
  [16, 60],
  [24, 80],
])(
  'the screen of top has the worst service and the latest cause on %i lines of %i columns',
  (rows, columns) => {
    const text = textIn(rows, columns).replaceAll(/\s+/g, ' ');
    expect(text).toMatch(/down service-0 0\/60 db-1: http critical.*failed evil\? Its connections/);
  },
);

it('the screen of top does not fail in a window that nothing fits into', () => {
  expect(textIn(1, 1)).toBe('…\n…');
});

it('the screen of top shows the state of the cluster in lines without control characters', () => {
  const text = topText(record, { colour: false });
  expect(text).toContain('14:03:00  web-1 sees 100 members: 90 alive, 1 suspect, 9 failed');
  expect(text).toContain('60 services: 1 down, 59 passing');
  expect(text).toContain('failed  db-0  since 30 Jan 14:03:00');
  expect(text).toContain('service-59');
  expect(text).toContain(cause.repeat(3).trim());
  // oxlint-disable-next-line no-control-regex -- They are what is looked for.
  expect(text).not.toMatch(/[\u0000-\u0009\u000B-\u001F]/);
});

it('the screen of top says how many rows did not fit', () => {
  const text = topText(record, { colour: false, window: { rows: 24, columns: 80 } });
  expect(text).toMatch(/Members in trouble \(\d of 10\)\n[^]*Services \(\d+ of 60\)\n/);
});

it('the screen of top says that there is no registry, or no service, and why services of failed members are kept', () => {
  const { services: _, ...without } = record;
  const textOf = (other: TopRecord) => topText(other, { colour: true });
  expect(textOf({ ...without, worst: [] })).toContain('This agent has no registry');
  const none = { down: 0, degraded: 0, warning: 0, passing: 0 };
  expect(textOf({ ...record, services: none, worst: [] })).toContain('\n0 services\n');
  expect(textOf({ ...record, freeze: 'Too many failed.' })).toContain('\nToo many failed.\n');
});

it('the screen of top lets no name reverse the text direction of its line', () => {
  const text = topText({ ...record, observer: 'web\u202E1' }, { colour: false });
  expect(text).toContain('web?1 sees');
});

it.each([30, 40, 80, 120])(
  'top -once wraps between words at %i columns, and drops none',
  (wrapAt) => {
    const frozen = { ...record, freeze: cause.repeat(2) };
    const text = topText(frozen, { colour: false, wrapAt });
    const longest = Math.max(...text.split('\n').map((line) => line.length));
    expect(longest).toBeLessThanOrEqual(wrapAt);
    expect(longest).toBeGreaterThan(wrapAt - 10);
    expect(text.split(/\s+/)).toEqual(topText(frozen, { colour: false }).trimEnd().split(/\s+/));
    const painted = topText(frozen, { colour: true, wrapAt });
    expect(painted).toContain('14:03:00  \u001B[31mfailed\u001B[39m');
    expect(painted).toContain('\n\u001B[31mdown\u001B[39m');
    expect(stripVTControlCharacters(painted)).toBe(text);
  },
);

it.each([undefined, { rows: 24, columns: 80 }])(
  'a flapping check does not hide why a member has failed, in the window %j',
  (window) => {
    const step = { index: 0, at: now, status: 'critical', name: 'web', text: 'It flaps.' };
    const flaps = many(50, () => ({ ...step, isOfService: true }));
    const steps = [...flaps, { ...step, status: 'failed', text: 'Its process ended.' }];
    const text = topText({ ...record, steps }, { colour: false, ...(window && { window }) });
    expect(text).toMatch(/It flaps\.\n.*Its process ended\./);
  },
);
