/** Answers of HTTP as servers really send them. */

import { describe, expect, it } from 'vitest';

import { ResponseReader, checkHeadBytesMax } from '../../../src/checks/http-response.ts';

/** What is read of an answer that comes in pieces of so many bytes, and after which the server closes. */
function read(answer: string, { size = answer.length, method = 'GET' } = {}): string {
  const reader = new ResponseReader(method);
  const bytes = Buffer.from(answer, 'latin1');
  for (let at = 0; at < bytes.length; at += size) reader.push(bytes.subarray(at, at + size));
  const { status, reason, body } = reader.answer();
  return `${status} ${reason}|${body.toString()}`;
}

const sized = 'Content-Length: 2\r\n\r\nok';

describe('an answer that curl reads', () => {
  it.each([
    ['well-formed', `HTTP/1.1 200 OK\r\n${sized}`],
    ['with bare line feeds', 'HTTP/1.1 200 OK\n\nok'],
    [
      'with bare line feeds, in chunks',
      'HTTP/1.1 200 OK\nTransfer-Encoding: chunked\n\n2\nok\n0\n\n',
    ],
    ['with a header of 90 KB', `HTTP/1.1 200 OK\r\nX-Policy: ${'a'.repeat(90_000)}\r\n${sized}`],
    ['with a control character in a header', `HTTP/1.1 200 OK\r\nX-Id: a\u0001b\r\n${sized}`],
    ['with a space in the name of a header', `HTTP/1.1 200 OK\r\nX Id: 1\r\n${sized}`],
    ['with a letter in the name of a header', `HTTP/1.1 200 OK\r\nX-ä: 1\r\n${sized}`],
    ['with a line that is no header', `HTTP/1.1 200 OK\r\nnonsense\r\n${sized}`],
    ['with a header of two lines', `HTTP/1.1 200 OK\r\nX-Id: a\r\n b\r\n${sized}`],
    ['with its length twice', `HTTP/1.1 200 OK\r\nContent-Length: 2\r\n${sized}`],
    [
      'with a length, and in chunks',
      'HTTP/1.1 200 OK\r\nContent-Length: 9\r\nTransfer-Encoding: chunked\r\n\r\n1;x=y\r\no\r\n1 \r\nk\r\n0\r\n\r\n',
    ],
    ['of HTTP/1.0, until it closes', 'HTTP/1.0 200 OK\r\n\r\nok'],
    ['of another version', `HTTP/2 200 OK\r\n${sized}`],
    ['in lower case', `http/1.1 200 OK\r\n${sized}`],
    ['after a blank line', `\r\nHTTP/1.1 200 OK\r\n${sized}`],
    [
      'that is announced',
      `HTTP/1.1 103 Early Hints\r\nLink: <a>\r\n\r\nHTTP/1.1 200 OK\r\n${sized}`,
    ],
    ['with more bytes than its Content-Length', `HTTP/1.1 200 OK\r\n${sized}, and more`],
  ])('is read: %s', (_, answer) => {
    expect(read(answer)).toBe('200 OK|ok');
    expect(read(answer, { size: 1 })).toBe('200 OK|ok');
  });

  it('needs no reason phrase, and has no body if its status allows none', () => {
    expect(read(`HTTP/1.1 200\r\n${sized}`)).toBe('200 |ok');
    expect(read(`HTTP/1.1 204 No Content\r\n${sized}`)).toBe('204 No Content|');
    // What follows is no HTTP any more, and may never come.
    expect(read('HTTP/1.1 101 Switching\r\nUpgrade: x\r\n\r\n')).toBe('101 Switching|');
    expect(read('HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n', { method: 'HEAD' })).toBe(
      '200 OK|',
    );
  });
});

describe('an answer whose body is cut off', () => {
  it.each([
    'HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\nok',
    'HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nok\r\n',
  ])('has its status and as much as has come: %j', (answer) => {
    expect(read(answer)).toEqual(read('HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok'));
  });
});

describe('a malformed response', () => {
  it.each([
    ['SSH-2.0-OpenSSH_9.6\r\n', 'not a valid HTTP response: SSH-2.0-OpenSSH_9.6'],
    ['HTTP/1.1 OK\r\n\r\n', 'not a valid HTTP response'],
    ['', 'closed: no answer'],
    ['HTTP/1.1 200 OK\r\nServer: x\r\n', 'closed: status 200, but the rest is missing'],
    ['HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nok\r\n', 'a chunk without its size'],
    [`HTTP/1.1 200 OK\r\nX: ${'x'.repeat(checkHeadBytesMax)}`, `more than ${checkHeadBytesMax}`],
  ])('gets an error that names the fault: $0', (answer, reason) => {
    expect(() => read(answer)).toThrow(reason);
    expect(() => read(answer, { size: 1 })).toThrow(reason);
  });
});
