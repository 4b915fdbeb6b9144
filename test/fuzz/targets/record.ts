/** What the registry's entries hold: services, and what their checks said. */

import { decodeCheckOutputs, encodeCheckOutputs } from '../../../src/wire/check-outputs.ts';
import { decodeServiceRecord, encodeServiceRecord } from '../../../src/wire/service-record.ts';
import { textOf } from '../dictionary.ts';
import { assertThat } from '../fuzz-target.ts';
import type { FuzzTarget } from '../fuzz-target.ts';
import { isDeepStrictEqual } from 'node:util';

export const target: FuzzTarget = {
  name: 'record',
  bytesMax: 1_024,
  dictionary: ['api', 'passing', 'warning', 'critical', '10.0.0.1', '::1', 'http'].map(textOf),
  seeds: () => [
    // The service api at 10.0.0.1:8080, with tags, metadata, a zone and two checks.
    Buffer.from(
      '99a3617069a831302e302e302e31cd1f9092a4626c7565a2763281a776657273696f6ea5312e322e330aa56e6f727468009292a275700092a46469736b01',
      'hex',
    ),
    encodeCheckOutputs([
      { name: 'up', status: 'passing', kind: 'http', output: 'ok', ranAt: 5, tookMs: 1.5 },
      { name: 'disk', status: 'critical', kind: 'script', output: '', ranAt: undefined, tookMs: 0 },
    ]),
  ],
  run(input) {
    const record = decodeServiceRecord('api-1', input);
    // The array may hold more, which is passed over: so only the value is compared.
    if (record !== undefined && record.checks.every(({ status }) => status.length > 0)) {
      const again = decodeServiceRecord('api-1', encodeServiceRecord(record));
      assertThat(isDeepStrictEqual(again, record), 'written and read again it is another record');
    }
    const answer = decodeCheckOutputs(input);
    if (answer !== undefined) encodeCheckOutputs(answer.outputs, answer.history);
  },
};
