/** Any id reaches Consul's handlers, and is read back as it was given. */

import { posix } from 'node:path';

import * as fc from 'fast-check';
import { expect, it } from 'vitest';

import {
  aliveCheckId,
  checkId,
  idIn,
  serviceId,
} from '../../../../src/backends/consul/consul-ids.ts';
import { recordOf } from '../../../support/fakes/service-record.ts';

const part = fc.constantFrom('/', '.', '..', 'a', '~', '~002f', '~escaped', '%2F', '\u00A0', '🙂');
const name = fc.string({ unit: part, minLength: 1, maxLength: 6 });
const idOf = (node: string, id: string) => serviceId({ node, record: { ...recordOf('log'), id } });

it('an encoded id passes a URL router unchanged, and decodes to the original', async () => {
  await fc.assert(
    fc.property(name, name, name, (node, id, check) => {
      const written = idOf(node, id);
      for (const last of [written, aliveCheckId(written), checkId(written, check)]) {
        expect(posix.normalize(`/v1/${last}`)).toBe(`/v1/${last}`);
        expect(last).not.toContain('\u00A0');
      }
      expect(idIn(written, node)).toBe(id);
    }),
  );
});

it('the encoding does not change usual ids', () => {
  expect(idOf('web-1.example', 'w/1 ü:80')).toBe('web-1.example/w/1 ü:80');
  expect(checkId('a/b', 'GET /up')).toBe('a/b/check/GET /up');
});
