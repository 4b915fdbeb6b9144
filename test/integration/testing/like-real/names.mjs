import dns from 'node:dns';
import { promisify } from 'node:util';

const forms = () => [dns.promises.lookup, promisify(dns.lookup)];
const lookUp = (...args) => Promise.all(forms().map((lookup) => lookup(...args)));

export const programs = {
  'a look-up of an address': () => Promise.all([lookUp('127.0.0.9'), lookUp('::1', { all: true })]),

  'a look-up of localhost': () =>
    Promise.all([lookUp('localhost', 4), lookUp('localhost', { family: 4 })]),
};
