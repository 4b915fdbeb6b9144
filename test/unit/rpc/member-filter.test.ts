/** The expressions that members are filtered by come from a client, and are built where others wait. */

import { describe, expect, it } from 'vitest';

import { rpcLimits } from '../../../src/ports/rpc/limits.ts';
import { memberFilter } from '../../../src/ports/rpc/server/member-filter.ts';
import { namedMember } from './scripted-backend.ts';

const none = { Name: '', Status: '', Tags: null };
const tags = (count: number): ReadonlyMap<string, string> =>
  new Map(Array.from({ length: count }, (_, index) => [`t${index}`, '.*']));

describe('a filter of members', () => {
  it('is none if an expression is, or if it is larger than anybody writes', () => {
    expect(memberFilter({ ...none, Name: '(' })).toBeUndefined();
    expect(memberFilter({ ...none, Name: '(a{100}){100}' })).toBeUndefined();
    expect(memberFilter({ ...none, Status: '(a|b)'.repeat(200) })).toBeUndefined();
    expect(memberFilter({ ...none, Tags: tags(rpcLimits.filterTagsMax + 1) })).toBeUndefined();
  });

  it('may be as large as people need it', () => {
    const Name = Array.from({ length: 40 }, (_, index) => `web-${index}`).join('|');
    const isMeant = memberFilter({ ...none, Name, Tags: tags(rpcLimits.filterTagsMax) });
    expect(isMeant?.(namedMember('web-0'))).toBe(true);
    expect(isMeant?.(namedMember('db-1'))).toBe(false);
  });
});
