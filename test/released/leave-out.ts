/** Skips the tests that `releases.ts` leaves out. A test of the same name may still run for another release. */

import { beforeEach } from 'vitest';

const names = JSON.parse(process.env['FOLKMOOT_TEST_LEFT_OUT'] ?? '[]') as readonly string[];

beforeEach(({ task, skip }) => skip(names.some((name) => task.name.includes(name))));
