/** How a test calls the service `web`, and what its servers need, for each version of HTTP. */

import { certificates } from '../../support/tls/certificates.ts';

export const protocols = [
  { name: 'HTTP/1', origin: 'http://web.service.folkmoot', tls: undefined, client: {} },
  {
    name: 'HTTP/2',
    origin: 'https://web.service.folkmoot',
    tls: certificates.server,
    client: { servername: 'localhost', pool: { connect: { ca: certificates.ca } } },
  },
];
