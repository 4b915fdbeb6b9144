import { expect, it } from 'vitest';

import { dangerOfRemove, dangerOfUse } from '../../../../src/agent/commands/keys-dangers.ts';

const key = Buffer.alloc(32, 1).toString('base64');
const all = { error: '', nodes: 3, responses: 3, messages: new Map(), keys: new Map() };
const count = (members: number) => new Map([[key, members]]);
const truncated = new Map([['b', 'truncated key list response']]);

it.each([
  ['all have the key', { keys: count(3) }, undefined],
  ['one lacks it', { keys: count(2) }, '1/3'],
  ['one is silent', { keys: count(2), responses: 2 }, undefined],
  ['one is silent, and one lacks it', { keys: count(1), responses: 2 }, '1/3'],
  ['a list is truncated', { keys: count(2), messages: truncated }, undefined],
  ['a list is truncated, and another lacks it', { keys: count(1), messages: truncated }, '1/3'],
  ['all lack it, and so refuse it themselves', {}, undefined],
  ['only a silent member can have it', { responses: 2 }, '2/3'],
])('-use counts who would be locked out, where %s', (_, listed, share) => {
  for (const given of [key, `${key}\n`])
    expect(dangerOfUse(given, { ...all, ...listed })?.split(' ')[0]).toBe(share);
});

it.each([
  ['the agent does not tell the primary keys', {}, undefined],
  ['nobody uses the key', { primaryKeys: new Map([['other', 2]]), responses: 2 }, undefined],
  ['one uses it', { primaryKeys: count(1) }, '1/3'],
  ['all use it, and so refuse it themselves', { primaryKeys: count(3) }, undefined],
  ['only a silent member can drop it', { primaryKeys: count(2), responses: 2 }, '2/3'],
])('-remove counts who would be locked out, where %s', (_, listed, share) => {
  for (const given of [key, `${key}\n`])
    expect(dangerOfRemove(given, { ...all, ...listed })?.split(' ')[0]).toBe(share);
});
