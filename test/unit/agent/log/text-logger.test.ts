/** The log of `folkmoot start`. */

import { expect, it } from 'vitest';

import { textLogger } from '../../../../src/agent/log/text-logger.ts';

it('writes one line for each entry of its level or a higher one, with the fields', () => {
  const lines: string[] = [];
  const logger = textLogger('warn', { write: (line) => void lines.push(line) }, { colour: false });
  logger.debug({}, 'hidden');
  logger.info({}, 'hidden');
  logger.warn({ member: 'b' }, 'two\nlines');
  logger.error({ err: new Error('disk full') }, 'cannot write');
  expect(lines.map((line) => line.replace(/^[\d/]{10} [\d:]{8} /, ''))).toEqual([
    '[WARN] serf: two\\nlines member=b\n',
    '[ERR] serf: cannot write err="disk full"\n',
  ]);
});
