import { describe, expect, it } from 'vitest';

import { goJson, sorted } from '../../../../src/agent/commands/go-json.ts';

describe('JSON as Go writes it', () => {
  it('keeps the order of keys, also of those that look like numbers or are special', () => {
    const map = new Map([
      ['b', 1],
      ['10', 2],
      ['9', 3],
      ['__proto__', 4],
    ]);
    expect(Object.keys(JSON.parse(goJson(map)) as object)).toHaveLength(4);
    expect(goJson(sorted(map))).toBe('{\n  "10": 2,\n  "9": 3,\n  "__proto__": 4,\n  "b": 1\n}');
  });

  it('sorts by bytes, not by UTF-16', () => {
    const names = ['\u{1f600}', '\uffee', 'a'];
    expect([...sorted(names.map((name) => [name, 0] as const)).keys()]).toEqual([
      'a',
      '\uffee',
      '\u{1f600}',
    ]);
  });

  it('escapes the characters that are special in HTML and scripts', () => {
    expect(goJson('<a href="&">\u2028\t')).toBe(
      String.raw`"\u003ca href=\"\u0026\"\u003e\u2028\t"`,
    );
  });

  it('writes each byte that is not UTF-8 as a replacement, and the rest as it is', () => {
    const bytes = Uint8Array.of(0xe2, 0x82, 0x61, 0xc3, 0xbc, 0xff);
    expect(goJson(bytes)).toBe(String.raw`"\ufffd\ufffda` + 'ü' + String.raw`\ufffd"`);
    expect(goJson(Buffer.from('plain'))).toBe('"plain"');
  });

  it('writes empty lists and maps on one line', () => {
    expect(goJson([])).toBe('[]');
    expect(goJson(new Map([['a', new Map()]]))).toBe('{\n  "a": {}\n}');
    expect(goJson([null, true, ['x']])).toBe('[\n  null,\n  true,\n  [\n    "x"\n  ]\n]');
  });
});
