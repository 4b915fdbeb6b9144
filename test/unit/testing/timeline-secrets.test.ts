/** A timeline hides credentials by their names, and shows the program's own data. */

import { beforeEach, expect, it } from 'vitest';

import { forgetSecrets, hideSecrets } from '../../../src/testing/timeline/secrets.ts';

beforeEach(forgetSecrets);

const names = `auth basicAuth authorization cookie credentials jwt password passwd pwd DB_PASS
  passphrase client_secret X-Amz-Signature access_token X-Consul-Token X-API-Key accessKey
  privateKey secret_key signingKey FOLKMOOT_ENCRYPT_KEY`.split(/\s+/);

it.each(names)('the value of %s is hidden in each notation', (name) => {
  const notations = (value: string): readonly string[] => [
    `${name}: ${value}\r\n`,
    `/a?${name}=${value}&page=2`,
    `{"${name}":"${value}","page":2}`,
    `{ ${name}: '${value}', page: 2 }`,
    JSON.stringify(`{"${name}":"${value}"}`),
  ];
  expect(notations('hunter2').map(hideSecrets)).toEqual(notations('<secret-1>'));
});

it.each([
  String.raw`{"db":"postgres:\/\/app:%s@db\/shop"}`,
  '/a?db=postgres%3A%2F%2Fapp%3A%s%40db',
  "{ 'set-cookie': [ '%s' ] }",
])('the secret in %j is hidden', (text) => {
  expect(hideSecrets(text.replace('%s', 'hunter2'))).toBe(text.replace('%s', '<secret-1>'));
});

it.each([
  '{"key":"colour","author":"ann","tokens":"a b","bypass":"cache"}',
  '{"token":17,"fencingToken":"f-3","lease_token":"l-4","idempotencyToken":"i-5"}',
  '{"password":null,"auth":false,"secret":""}',
])('%s stays as it is', (text) => {
  expect(hideSecrets(text)).toBe(text);
});

it('equal values get equal marks, and a text can pass twice', () => {
  const hidden = hideSecrets('token=a&secret=b&password=a');
  expect(hidden).toBe('token=<secret-1>&secret=<secret-2>&password=<secret-1>');
  expect(hideSecrets(hidden)).toBe(hidden);
});

it('a value of many megabytes overflows no stack', () => {
  expect(hideSecrets(`{"token":"${'x'.repeat(12_000_000)}"}`)).toBe('{"token":"<secret-1>"}');
});
