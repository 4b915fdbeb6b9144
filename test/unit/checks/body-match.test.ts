import { describe, expect, it } from 'vitest';
import { compileMatch } from '../../../src/checks/body-match.ts';

describe('the expression that is looked for in a body', () => {
  it('is found anywhere', () => {
    expect(compileMatch('"db":\\s*"up"').test('{ "db": "up" }')).toBe(true);
    expect(compileMatch('^ok$').test('not ok')).toBe(false);
  });

  it.each(['(', 'a(?=b)', '(a)\\1', '[a-b]{501}', '((a{10}){10}){10}', 'a{1000}'])(
    'is refused if it is invalid or too large: %s',
    (expression) => {
      expect(() => compileMatch(expression)).toThrow(/./);
    },
  );
});
