/** Services as Consul's clients write them, and what they hear of those that are wrong: in Consul's words. */

import { describe, expect, it } from 'vitest';
import { parse } from '../../../src/consul-http/body-fields.ts';
import { serviceOfDefinition } from '../../../src/consul-http/service-body.ts';

const rules = { scriptChecks: false };

const service = (body: object) => serviceOfDefinition(body, rules);

describe('a registration', () => {
  it('has the defaults of Consul', () => {
    const nothing = { Check: null, Checks: null, Connect: null, Kind: '' };
    expect(service({ Name: 'web', ...nothing })).toEqual({
      service: 'web',
      id: 'web',
      port: 0,
      tags: [],
      meta: {},
      weight: 1,
      checks: [],
    });
  });

  it('is read whatever the case of its keys, with durations as texts or nanoseconds', () => {
    const body = {
      id: 'web-1',
      name: 'web',
      port: 80,
      weights: { passing: 10, warning: 1 },
      checks: [
        {
          http: 'http://127.0.0.1:80/',
          interval: '1s',
          tls_skip_verify: true,
          header: { a: ['b'] },
        },
        { TCP: '127.0.0.1:80', Interval: 2_000_000_000, Timeout: '500ms', CheckID: 'port' },
        { ttl: '1m', status: 'passing', deregister_critical_service_after: '5s' },
      ],
    };
    expect(service(body)).toMatchObject({
      id: 'web-1',
      weight: 10,
      checks: [
        {
          name: 'service:web-1:1',
          intervalMs: 1_000,
          timeoutMs: 10_000,
          tls: { skipVerify: true },
        },
        { name: 'port', tcp: '127.0.0.1:80', intervalMs: 2_000, timeoutMs: 500 },
        {
          name: 'service:web-1:3',
          ttlMs: 60_000,
          initialStatus: 'passing',
          deregisterCriticalAfterMs: 60_000,
        },
      ],
    });
  });

  it.each([
    [{ ID: 'x' }, 'Missing service name'],
    [{ Name: 'x', Address: '0.0.0.0' }, 'Invalid service address'],
    [{ Name: 'x', Kind: 'connect-proxy' }, /no service mesh/],
    [{ Name: 'x', Weights: { Passing: 'x' } }, /cannot unmarshal string .* of type int/],
    [
      { Name: 'x', Check: { HTTP: 'http://127.0.0.1:1/', Interval: '1s', Header: { a: 'b' } } },
      /cannot unmarshal string .* \.a of type/,
    ],
    [{ Name: 'x', Bogus: 1 }, 'Request decode failed: json: unknown field "Bogus"'],
    [
      { Name: 'x', Port: 'eighty' },
      'Request decode failed: json: cannot unmarshal string into Go struct field .Port of type int',
    ],
    [{ Name: 'x', Check: { TTL: 'abc' } }, 'Request decode failed: time: invalid duration "abc"'],
    [{ Name: 'x', Check: { Name: 'c' } }, 'Invalid check: TTL must be > 0 for TTL checks'],
    [
      { Name: 'x', Check: { TTL: '5s', HTTP: 'http://127.0.0.1:1/', Interval: '1s' } },
      'Invalid check: Interval and TTL cannot both be specified',
    ],
    [{ Name: 'x', Check: { Args: ['sh'], Interval: '1s' } }, /^Scripts are disabled/],
  ])('%j is refused', (body, text) => {
    expect(() => service(body)).toThrow(expect.objectContaining({ status: 400 }) as Error);
    expect(() => service(body)).toThrow(text);
  });

  // PowerShell writes UTF-16, and Notepad marks.
  it.each([
    [
      'with a byte-order mark and a comment',
      Buffer.from('\uFEFF// ours\n{"Name":"web","Tags":["Köln"]}'),
    ],
    ['as UTF-16', Buffer.from('\uFEFF{"Name":"web","Tags":["Köln"]}', 'utf16le')],
  ])('is read from a file that was saved %s', (_, body) => {
    expect(serviceOfDefinition(parse(body), rules)).toMatchObject({
      service: 'web',
      tags: ['Köln'],
    });
  });

  it('is refused in an encoding that could only be guessed', () => {
    const body = Buffer.from('{"Name":"web",\n"Tags":["Köln"]}', 'latin1');
    const text = 'Request decode failed: it is not saved as UTF-8: line 2 has other characters';
    expect(() => parse(body)).toThrow(text);
  });

  it('needs a body', () => {
    expect(() => parse(undefined)).toThrow('Request decode failed: EOF');
    expect(() => parse(Buffer.from('{bad'))).toThrow('Request decode failed: ');
  });
});
