/** Where answers to the recorded DNS queries differ from Consul's on purpose. */

import { expect } from 'vitest';

export interface Difference {
  readonly why: string;
  readonly answer: object;
}

const soa = ['consul SOA'];
const noData = (why: string): Difference => ({
  why,
  answer: { rcode: 'NOERROR', answers: [], authorities: soa },
});
const tags = 'the TXT records of a member are its own tags';
const cut = (answers: number): Difference => ({
  why: 'as many as fit are sent, and TC says that there are more',
  answer: { answers, isCut: true },
});
const withoutDatacenter = (answer: string): Difference => ({
  why: 'names are without the datacenter, since there is one',
  answer: { answers: [answer] },
});
const isParent = noData('there are names below it, which resolvers would miss after an NXDOMAIN');

export const differences: Readonly<Record<string, Difference | undefined>> = {
  '06-txt-service': noData('an address is no text'),
  '19-aaaa-node': noData('resolvers remember this by the SOA'),
  '20-any-node': {
    why: tags,
    answer: {
      answers: [
        'golden-1.node.consul A 127.0.0.1',
        expect.stringMatching(/^golden-1\.node\.consul TXT rg=/),
      ],
    },
  },
  '21-txt-node': {
    why: tags,
    answer: { answers: [expect.stringMatching(/^golden-1\.node\.consul TXT rg=/)] },
  },
  '22-srv-node': noData('resolvers remember this by the SOA'),
  '29-srv-noport': noData('no client could connect to port 0'),
  '30-soa-zone': {
    why: 'what cannot be found is remembered for a second',
    answer: {
      answers: [
        expect.stringMatching(/^consul SOA ns\.consul hostmaster\.consul \d+ 3600 600 86400 1$/),
      ],
      authorities: [],
    },
  },
  '31-ns-zone': {
    why: 'any node can answer, by the same name',
    answer: { answers: ['consul NS ns.consul'] },
  },
  '32-a-zone': isParent,
  '33-a-service-label': isParent,
  '34-a-node-label': isParent,
  '37-a-addr-bad': {
    why: 'there is no such name',
    answer: { rcode: 'NXDOMAIN', authorities: soa },
  },
  '38-ptr': withoutDatacenter('1.0.0.127.in-addr.arpa PTR golden-1.node.consul'),
  '39-ptr-service-addr': withoutDatacenter('5.1.0.127.in-addr.arpa PTR many.service.consul'),
  '40-ptr-unknown': {
    why: 'nobody here has that address, which is no failure',
    answer: { rcode: 'NXDOMAIN' },
  },
  '43-a-class-chaos': {
    why: 'there are records of the internet only',
    answer: { rcode: 'REFUSED', isAuthoritative: false, answers: [] },
  },
  '44-a-self-service': {
    why: 'there are no Consul servers whose service this would be',
    answer: { rcode: 'NXDOMAIN', answers: [], authorities: soa },
  },
  '45-a-many-udp': cut(29),
  '46-a-many-udp-edns512': cut(29),
  '48-srv-many-udp': cut(11),
  '49-srv-many-udp-edns1232': cut(29),
};
