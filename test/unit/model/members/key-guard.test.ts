import { expect, it } from 'vitest';

import { refusalOfKeyChange } from '../../../../src/model/members/key-guard.ts';

const key = Buffer.alloc(32, 1).toString('base64');
const all = { nodes: 3, responses: 3, messages: new Map(), keys: new Map() };
const count = (members: number) => new Map([[key, members]]);
const truncated = new Map([['b', 'truncated key list response']]);
const remedies = { install: 'INSTALL', use: 'USE', force: 'FORCE', configured: 'CONFIGURED' };

function refusal(operation: 'use' | 'remove', listed: object, isConfigured = false) {
  const change = { operation, key, isConfigured };
  return refusalOfKeyChange(change, { ...all, ...listed }, remedies)?.join(' ');
}

it.each([
  ['all have the key', { keys: count(3) }, undefined],
  ['one lacks it', { keys: count(2) }, '1/3'],
  ['one is silent', { keys: count(2), responses: 2 }, undefined],
  ['one is silent, and one lacks it', { keys: count(1), responses: 2 }, '1/3'],
  ['a list is truncated', { keys: count(2), messages: truncated }, undefined],
  ['a list is truncated, and another lacks it', { keys: count(1), messages: truncated }, '1/3'],
  ['all lack it, and so refuse it themselves', {}, undefined],
  ['only a silent member can have it', { responses: 2 }, '2/3'],
])('use counts who would be locked out, where %s', (_, listed, share) => {
  for (const isConfigured of [false, true])
    expect(refusal('use', listed, isConfigured)?.split(' ')[0]).toBe(share);
});

it.each([
  ['the agent does not tell the primary keys', {}, undefined],
  ['nobody uses the key', { primaryKeys: new Map([['other', 2]]), responses: 2 }, undefined],
  ['one uses it', { primaryKeys: count(1) }, '1/3'],
  ['all use it, and so refuse it themselves', { primaryKeys: count(3) }, undefined],
  ['only a silent member can drop it', { primaryKeys: count(2), responses: 2 }, '2/3'],
])('remove counts who would be locked out, where %s', (_, listed, share) => {
  for (const isConfigured of [false, true])
    expect(refusal('remove', listed, isConfigured)?.split(' ')[0]).toBe(share);
});

const startedWith = new Map(Object.entries({ c: false, b: true, a: false }));

it.each([
  ['use', /^2\/3 members would forget this key .*: a, c\. .*CONFIGURED.*keyring file/],
  ['remove', /^1\/3 members would have this key again .*: b\. .*CONFIGURED.*keyring file/],
] as const)('%s names the members whose restart would undo it, and both ways out', (step, text) => {
  const listed = { keys: count(3), startedWith };
  expect(refusal(step, listed)).toMatch(text);
  expect(refusal(step, listed)).not.toContain(key);
  expect(refusal(step, listed, true)).toBeUndefined();
});

it('leaves a change to the members if all refuse it, whatever they were started with', () => {
  expect(refusal('use', { startedWith })).toBeUndefined();
  expect(refusal('remove', { primaryKeys: count(3), startedWith })).toBeUndefined();
});

it('reports a lock-out first, because a changed configuration does not prevent it', () => {
  expect(refusal('use', { keys: count(2), startedWith })).toMatch(/locked out.*INSTALL.*FORCE/);
});
