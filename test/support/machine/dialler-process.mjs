// Opens connections in its own network namespace, and hands them to its parent.
import { connect } from 'node:net';
import { takeOrders } from '../processes/take-orders.mjs';

takeOrders({
  dial: (host, port) =>
    new Promise((resolve, reject) => {
      const socket = connect({ host, port }, () => resolve(socket)).on('error', reject);
      // This process holds the socket until its parent confirms it, and must not read the server's answer meanwhile.
      socket.pause();
    }),
});
