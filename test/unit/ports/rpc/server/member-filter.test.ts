/** A client's member filters are limited in size, because compiling them delays all other clients. */

import { describe, expect, it, vi } from 'vitest';

import { rpcLimits } from '../../../../../src/ports/rpc/limits.ts';
import { commands } from '../../../../../src/ports/rpc/protocol.ts';
import type { Exchange } from '../../../../../src/ports/rpc/server/exchange.ts';
import { handlers } from '../../../../../src/ports/rpc/server/handlers.ts';
import { memberFilter } from '../../../../../src/ports/rpc/server/member-filter.ts';
import { namedMember } from '../../../../support/fakes/scripted-backend.ts';

const none = { Name: '', Status: '', Tags: null };
const tags = (count: number): ReadonlyMap<string, string> =>
  new Map(Array.from({ length: count }, (_, index) => [`t${index}`, '.*']));

describe('a filter of members', () => {
  it('is refused if an expression is invalid, or if it is implausibly large', () => {
    expect(memberFilter({ ...none, Name: '(' })).toBeUndefined();
    expect(memberFilter({ ...none, Name: '(a{100}){100}' })).toBeUndefined();
    expect(memberFilter({ ...none, Status: '(a|b)'.repeat(200) })).toBeUndefined();
    expect(memberFilter({ ...none, Tags: tags(rpcLimits.filterTagsMax + 1) })).toBeUndefined();
  });

  it('is refused if its expressions together are too long, or too slow to compile', () => {
    const Name = `[${'a'.repeat(rpcLimits.filterLengthMax)}]`;
    expect(memberFilter({ ...none, Name })).toBeUndefined();
    const slow = [...tags(4).keys()].map(
      (tag) => [tag, `(?i)${'[B-\u{1E942}]'.repeat(3)}`] as const,
    );
    expect(memberFilter({ ...none, Tags: new Map(slow.slice(0, 1)) })).toBeDefined();
    expect(memberFilter({ ...none, Tags: new Map(slow) })).toBeUndefined();
  });

  it('may be as large as people need it', () => {
    const Name = Array.from({ length: 40 }, (_, index) => `web-${index}`).join('|');
    const isMeant = memberFilter({ ...none, Name, Tags: tags(rpcLimits.filterTagsMax) });
    expect(isMeant?.(namedMember('web-0'))).toBe(true);
    expect(isMeant?.(namedMember('db-1'))).toBe(false);
  });
});

it('the RPC port refuses a stream or a query whose filter is too large, and keeps the connection', async () => {
  const answer = vi.fn<Exchange['answer']>(() => 'go-on');
  const exchange = { answer, streams: { isFull: false } } as unknown as Exchange;
  const long = 'user,'.repeat(rpcLimits.filterLengthMax);
  const query = { ...commands.query.request.zero(), FilterTags: new Map([['a', long]]) };
  expect(await handlers.stream(exchange, { Type: `${long}user` })).toBe('go-on');
  expect(await handlers.query(exchange, query)).toBe('go-on');
  const refused = [expect.stringContaining('The filter is too large')];
  expect(answer.mock.calls).toEqual([refused, refused]);
});
