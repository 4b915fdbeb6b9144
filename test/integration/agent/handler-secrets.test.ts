/** How the log, `info` and the metrics name an event handler. */
// @module-tag long

import { expect, it } from 'vitest';

import { setUp } from './handler-setup.ts';

it.each([
  'PGPASSWORD=… psql --host db.internal',
  'repair --keyspace orders_eu --author=tolkien --no-auth /opt/deploy.sh',
  'deploy --apikey … now',
  'deploy --keyData=…',
  'KEYPHRASE=… deploy',
  `sh -c "deploy --token='…' now"`,
  'curl -u me:… localhost',
  'curl -sSu "me:…" localhost',
  'curl -ume:… localhost',
  'deploy --user=me:…',
  'redis-cli -u redis://localhost; date -u +%H:%M:%S.%N',
])('a handler loses only its secret: %s', async (shown) => {
  await using fixture = await setUp([`user=${shown.replace('…', 'hush-hush')}`]);
  expect([...fixture.handlers.byEvent().values()]).toEqual([shown]);
});
