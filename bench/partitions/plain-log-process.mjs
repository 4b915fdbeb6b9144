/** The baseline for the partitioned log: one server that appends each request to an open file, and syncs it. */

import { open } from 'node:fs/promises';
import { createServer } from 'node:http';

const file = await open(process.argv[2], 'a');
const server = createServer((request, response) => {
  const chunks = [];
  request.on('data', (chunk) => chunks.push(chunk));
  request.on('end', async () => {
    await file.write(Buffer.concat(chunks));
    await file.sync();
    response.statusCode = 201;
    response.end('{}\n');
  });
});
server.listen(0, '127.0.0.1', () => console.log(server.address().port));
