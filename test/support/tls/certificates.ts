/** The certificates of `test/support/tls`: a CA, and a server and a client that it signed. One more has expired. */

import { readFileSync } from 'node:fs';

function pem(name: string): string {
  return readFileSync(new URL(`${name}.pem`, import.meta.url), 'utf8');
}

export const certificates = {
  ca: pem('ca'),
  server: { cert: pem('server'), key: pem('server-key') },
  expired: { cert: pem('expired'), key: pem('server-key') },
  /** A root and an intermediate authority that expire at the start of 2025, and the latter's successor. */
  authorities: {
    retired: pem('retired'),
    intermediate: pem('intermediate'),
    renewed: pem('renewed'),
  },
  client: { cert: pem('client'), key: pem('client-key') },
};
