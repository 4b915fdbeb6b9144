/** An editor's hover describes each export, and shows how to begin with each import path. */

import { describe, expect, it } from 'vitest';
import { Declarations } from '../../../scripts/api/declarations.ts';
import { signaturesOf } from '../../../scripts/api/signature.ts';
import { readSubpaths } from '../../../scripts/api/subpaths.ts';

describe.each(readSubpaths(new Declarations()))('$name', ({ exports }) => {
  const hovers = [...exports].map(([name, declaration]) => ({
    name,
    text: signaturesOf(declaration)[0]!.comment.replace(/^[/*\s]+(@deprecated )?/, ''),
  }));

  it('has a description of each export', () => {
    expect(hovers.filter(({ text }) => text === '' || text.startsWith('@'))).toEqual([]);
  });

  it('has an example', () => {
    expect(hovers.some(({ text }) => text.includes('@example'))).toBe(true);
  });
});
