// Opens connections in its own network namespace, and hands them to its parent.
import { connect } from 'node:net';

process.on('message', ({ id, ip, port }) => {
  const socket = connect({ host: ip, port }, () => process.send({ id }, socket));
  socket.on('error', ({ message }) => process.send({ id, failure: message }));
});
