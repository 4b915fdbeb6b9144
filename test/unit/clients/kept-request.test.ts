/** The status of a response is recognised however the network splits it. */

import { expect, it } from 'vitest';

import { KeptRequest } from '../../../src/clients/http/kept-request.ts';

it('a 421 that comes byte by byte is held back, and the next response is passed on whole', () => {
  const resent: string[] = [];
  const kept = new KeptRequest((request) => resent.push(String(request)) > 0);
  const body = Buffer.from('body');
  kept.wrote('head ', 'latin1');
  kept.wrote(body, 'latin1');
  body.fill(0);
  const passed = (text: string): string =>
    Array.from(text, (byte) => kept.screen(Buffer.from(byte)) ?? '').join('');
  const success = 'HTTP/1.1 200 OK\r\n\r\n';
  expect([passed('HTTP/1.1 421'), passed(success)]).toEqual(['', success]);
  expect(String(kept.screen(Buffer.from('HTTP/1.1 421 in a body')))).toBe('HTTP/1.1 421 in a body');
  expect(resent).toEqual(['head body']);
});
