/** A process that answers every packet and does nothing else: how late is that on this machine, now? */

import { createSocket } from 'node:dgram';

const answer = Buffer.from('answered');
const socket = createSocket('udp4');
socket.on('message', (_, { port, address }) => socket.send(answer, port, address));
socket.bind(0, '127.0.0.1', () => console.log(`port ${socket.address().port}`));
