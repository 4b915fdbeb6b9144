/**
 * Starts with the authority of the test certificates, gives it up, and trusts it again. Prints a line when all
 * kinds of checks have followed a change.
 */

import { once } from 'node:events';
import { createSecureServer } from 'node:http2';
import { createServer } from 'node:http';
import tls from 'node:tls';

import { createNode } from 'folkmoot';
import { createRegistry } from 'folkmoot/registry';

const { options, certificates } = JSON.parse(process.argv[2]);
const trusted = tls.getCACertificates();
const others = tls.getCACertificates('bundled').slice(0, 1);
const servingFrame = Buffer.from([0, 0, 0, 0, 2, 8, 1]);
let secrets = 0;

const clientsAre = { ca: certificates.ca, requestCert: true, rejectUnauthorized: false };
const server = createSecureServer(
  { ...certificates.server, ...clientsAre },
  (request, response) => {
    if (request.headers.authorization !== undefined) secrets += 1;
    if (request.url === '/client' && !request.socket.authorized) response.statusCode = 403;
    response.addTrailers({ 'grpc-status': '0' });
    response.end(servingFrame);
  },
);
await once(server.listen(0, '127.0.0.1'), 'listening');
const target = `localhost:${server.address().port}`;
const location = `https://${target}/`;
const plain = createServer((_, response) => response.writeHead(302, { location }).end());
await once(plain.listen(0, '127.0.0.1'), 'listening');

const checks = [
  { name: 'http', http: location, headers: { authorization: 'Bearer 0123456789' } },
  { name: 'client', http: `${location}client`, tls: certificates.client },
  { name: 'redirect', http: `http://127.0.0.1:${plain.address().port}/`, redirects: true },
  { name: 'tcp', tcp: target, tls: {} },
  { name: 'grpc', grpc: target, tls: {} },
  { name: 'own', tcp: target, tls: { ca: certificates.ca } },
].map((check) => ({ ...check, intervalMs: 100, timeoutMs: 30_000, rise: 1, fall: 1 }));

tls.setDefaultCACertificates(others);
const registry = await createRegistry(await createNode(options));
const registration = await registry.register({ service: 'web', checks });

/** Waits until each check has a result, and only these pass. */
async function passing(...names) {
  for (;;) {
    const outputs = await registry.outputs(registration.instance);
    const isAsExpected = ({ name, status, output }) =>
      names.includes(name) ? status === 'passing' : output.includes('certificate');
    if (outputs.every(isAsExpected)) return;
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
}

await passing('own');
console.log(`refused, ${secrets} secrets`);
tls.setDefaultCACertificates(trusted);
await passing(...checks.map(({ name }) => name));
console.log('passing');
tls.setDefaultCACertificates(others);
await passing('own');
console.log('refused again');
process.exit();
