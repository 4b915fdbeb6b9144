/** mDNS: questions and answers of whoever is on the local network. */

import { answersTo, questionOf, responseOf } from '../../../src/seeds/mdns/mdns-message.ts';
import { readMessage } from '../../../src/seeds/mdns/mdns-reader.ts';
import { serviceName } from '../../../src/seeds/mdns/mdns-names.ts';
import { ServiceFinder } from '../../../src/seeds/mdns/service-finder.ts';
import { assertThat, words } from '../fuzz-target.ts';
import type { FuzzTarget } from '../fuzz-target.ts';

const service = {
  cluster: 'blue',
  nodeName: 'node-a.b',
  address: { ip: '10.0.0.1', port: 7946 },
};
const namesMax = 256;

export const target: FuzzTarget = {
  name: 'mdns',
  bytesMax: 1_500,
  dictionary: [
    ...words('_serf_blue', '_tcp', 'local', 'node-a', '_services', '_dns-sd', '_udp'),
    ...['c00c', 'c000', '000c0001', '00ff0001', '00210001', '001c0001', '00010001', '0029'].map(
      (hex) => Uint8Array.from(Buffer.from(hex, 'hex')),
    ),
  ],
  seeds: () => [
    questionOf(serviceName('blue'), 'PTR'),
    questionOf('node-a.b._serf_blue._tcp.local', 'SRV'),
    questionOf('_services._dns-sd._udp.local', 'PTR'),
    responseOf(answersTo([{ name: serviceName('blue'), type: 'PTR' }], service), undefined),
    responseOf(answersTo([{ name: serviceName('blue'), type: 'PTR' }], service), {
      id: 7,
      questions: [{ name: serviceName('blue'), type: 'PTR' }],
    }),
  ],
  run(input) {
    const message = readMessage(input);
    if (message === undefined) return;
    const { questions = [], id = 0 } = message;
    const answers = answersTo(questions, service);
    if (answers.length > 0) {
      responseOf(answers, undefined);
      responseOf(answers, { id, questions });
    }
    const finder = new ServiceFinder(serviceName('blue'), namesMax);
    const { addresses, missing } = finder.read(message);
    assertThat(addresses.length <= namesMax, 'too many addresses');
    for (const { name, type } of missing) questionOf(name, type);
  },
};
