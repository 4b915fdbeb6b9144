/** Decoding one configuration file: every key, and the errors for invalid ones. */

import { describe, expect, it } from 'vitest';

import { configKeys } from '../../../../src/agent/config/config-keys.ts';
import { decodeConfig } from '../../../../src/agent/config/decode-config.ts';

const decode = (values: unknown) => decodeConfig(JSON.stringify(values), 'a.json');

describe('a file of configuration', () => {
  // Go: TestDecodeConfig
  it('decodes every key, with durations in milliseconds', () => {
    const samples = {
      text: 'text',
      bool: true,
      integer: 7,
      duration: '15s',
      texts: ['a', 'b'],
      tags: { role: 'web', __proto__x: 'y' },
      mdns: { interface: 'eth0', disable_ipv4: true, DISABLE_IPV6: false },
      services: [{ service: 'log', port: 80 }],
      checks: [],
    };
    const decoded = {
      ...samples,
      duration: 15_000,
      tags: new Map(Object.entries(samples.tags)),
      mdns: { interface: 'eth0', disableIpv4: true, disableIpv6: false },
    };
    for (const [name, { name: fileName, kind }] of Object.entries(configKeys)) {
      expect(decode({ [fileName]: samples[kind] })).toEqual({ [name]: decoded[kind] });
    }
  });

  it('accepts keys in any letter case, and treats null as absent', () => {
    expect(decode({ NODE_NAME: 'a', Bind: null })).toEqual({ nodeName: 'a' });
  });

  it.each([
    ['text after its value, which some use for notes', '{"node_name": "a"}\n# {"x": hunter2', 'a'],
    ['a second value', '{"node_name": "a"} {"node_name": "b"}', 'a'],
    ['no value at all, as null', 'null', undefined],
  ])('may have %s, as in Go', (_, text, nodeName) => {
    expect(decodeConfig(text, 'a.json').nodeName).toBe(nodeName);
  });

  it('may have an empty duration, and a tag that is null, as in Go', () => {
    expect(decode({ retry_interval: '', tags: { a: null } })).toEqual({
      tags: new Map([['a', '']]),
    });
  });

  it('keeps a tag that is called __proto__', () => {
    const { tags } = decodeConfig('{"tags": {"__proto__": "x"}}', 'a.json');
    expect([...(tags ?? [])]).toEqual([['__proto__', 'x']]);
  });

  it("is refused for the settings of Consul's agent, which are not called mistyped", () => {
    expect(() =>
      decodeConfig(
        '{"server": false, "bind_addr": "a", "ui_config": {}, "tag_file": "a"}',
        'a.json',
      ),
    ).toThrow(
      "a.json: unknown keys: server, bind_addr, ui_config, tag_file. Of Consul's files, Folkmoot reads only services and checks, " +
        "not the settings of Consul's agent (server, bind_addr, ui_config). For bind_addr, Folkmoot has bind. Did you mean tags_file?",
    );
  });

  // Go: TestDecodeConfig_unknownDirective
  it('is refused for unknown keys, all of which are named', () => {
    expect(() => decode({ unknown_directive: 1, nodename: 'a' })).toThrow(
      /^a\.json: unknown keys: unknown_directive, nodename\./,
    );
  });

  it('is refused for thousands of unknown keys, of which only the first 50 are named and guessed at', () => {
    const keys = [...Array.from({ length: 39_999 }, (_, at) => `button_label_${at}`), 'tag_file'];
    expect(() => decode(Object.fromEntries(keys.map((key) => [key, 'OK'])))).toThrow(
      `a.json: unknown keys: ${keys.slice(0, 50).join(', ')} and 39950 more. Check their spelling.`,
    );
  });

  it('says which key was probably meant, also by the name of its flag', () => {
    expect(() => decode({ encrypt: 'x', tag_file: 'y' })).toThrow(
      /unknown keys: encrypt, tag_file\. Did you mean encrypt_key, tags_file\?/,
    );
  });

  it.each([
    [{ node_name: 7 }, /a\.json: node_name: 7 is not a string/],
    [{ protocol: '5' }, /"5" is not a whole number/],
    [{ protocol: 5.5 }, /5\.5 is not a whole number/],
    [{ leave_on_terminate: 'yes' }, /"yes" is not true or false/],
    [{ retry_interval: 'abc' }, /"abc" is not a duration\. Write it as 30s/],
    [{ retry_interval: 30 }, /30 is not a duration such as "30s"/],
    [{ start_join: 'a' }, /"a" is not an array of strings/],
    [{ retry_join: 'exec=peers --token x' }, /retry_join: this is not an array of strings/],
    [{ tags: { a: 1 } }, /tags\.a: 1 is not a string/],
    [{ mdns: { ipv4: true } }, /unknown key ipv4\. There are interface/],
    [{ services: ['web'] }, /is not a list of services/],
    [[], /a configuration is one JSON object/],
  ])('with %j says what is wrong', (values, text) => {
    expect(() => decode(values)).toThrow(text);
  });

  it('never shows a secret', () => {
    const failure = (text: string): string => {
      try {
        decodeConfig(text, 'a.json');
      } catch (error) {
        // The cause is shown too, by whoever prints the error whole.
        return String(error) + String((error as Error).cause);
      }
      return '';
    };
    expect(failure('{"encrypt_key": ["hunter2"]}')).toMatch(/encrypt_key: this is not a string/);
    expect(failure('{"encrypt_key": ["hunter2"]}')).not.toContain('hunter2');
    expect(failure('{"rpc_auth": "hunter2" x}')).toMatch(/this is not valid JSON/);
    expect(failure('{"rpc_auth": "hunter2" x}')).not.toContain('hunter2');
    expect(failure('{"rpc_auth": hunter2}')).not.toContain('hunter2');
  });
});
