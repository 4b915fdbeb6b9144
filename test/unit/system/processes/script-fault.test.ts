/** The hints for a script that has Windows line endings, or names a missing interpreter. */
// @module-tag io

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, expect, it } from 'vitest';

import { scriptFault } from '../../../../src/system/processes/script-fault.ts';
import { folderUntil } from '../../../support/machine/temporary-folder.ts';

const folder = folderUntil(afterAll);
const path = join(folder, 'joined.sh');

it.each([
  ['#!/bin/sh\r\necho\r\n', `${path} has Windows line endings: save it with Unix line endings`],
  [
    '#!/usr/bin/env -S sh -e\r\n',
    `${path} has Windows line endings: save it with Unix line endings`,
  ],
  ['#! /no/such/sh -e\necho\n', `${path} needs /no/such/sh, which does not exist`],
  ['#!/bin/sh -e\necho\r\n', undefined],
  ['echo\r\n', undefined],
  ['', undefined],
])('scriptFault says what to mend, if anything, in a script that begins with %j', (text, fault) => {
  writeFileSync(path, text);
  expect(scriptFault(path)).toBe(fault);
});

it('scriptFault reports nothing for a file that it cannot read', () => {
  expect(scriptFault(join(folder, 'none.sh'))).toBeUndefined();
  expect(scriptFault(folder)).toBeUndefined();
});
