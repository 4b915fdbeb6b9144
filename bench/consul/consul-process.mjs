/** A program that answers Consul's HTTP and DNS for a node that may offer a thousand services. */

import { createNode, formatAddress } from 'folkmoot';
import { serveConsulHttp } from 'folkmoot/consul-http';
import { serveDns } from 'folkmoot/dns';
import { createRegistry } from 'folkmoot/registry';

const [name = 'bench'] = process.argv.slice(2);
const node = await createNode({ name, bind: '127.0.0.1:0' });
const mebi = 1024 * 1024;
await createRegistry(node, {
  limits: { servicesPerNodeMax: 1_024, nodeBytesMax: mebi, burstBytesMax: 4 * mebi },
});
const http = await serveConsulHttp(node, { listen: '127.0.0.1:0' });
const dns = await serveDns(node, { listen: '127.0.0.1:0', domains: ['consul'] });
console.log(
  JSON.stringify({
    http: formatAddress(http.address),
    dns: formatAddress(dns.address),
    gossip: formatAddress(node.bound),
  }),
);
